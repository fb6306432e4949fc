namespace Trefoil.Sharding;

/// <summary>Lists of numbers as people write them.</summary>
internal static class Numbers
{
    /// <summary>Ascending numbers with runs joined: <c>3-5, 9</c>. Empty for none.</summary>
    public static string Runs(IEnumerable<int> numbers)
    {
        var runs = new List<SlotRange>();
        foreach (var number in numbers)
        {
            if (runs.Count > 0 && runs[^1].End + 1 == number)
            {
                runs[^1] = runs[^1] with { End = number };
            }
            else
            {
                runs.Add(new SlotRange(number, number));
            }
        }

        return string.Join(", ", runs);
    }

    /// <summary>The noun, the numbers, and has or have: <c>shards 3-5, 9 have</c>.</summary>
    internal static string Plural(string noun, IReadOnlyList<int> numbers) =>
        numbers.Count == 1 ? $"{noun} {Runs(numbers)} has" : $"{noun}s {Runs(numbers)} have";
}
