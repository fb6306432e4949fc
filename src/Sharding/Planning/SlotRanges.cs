using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding.Planning;

/// <summary>Sets of slots as ascending, non-adjacent ranges. Pure.</summary>
internal static class SlotRanges
{
    public static int Count(IEnumerable<SlotRange> ranges) => ranges.Sum(range => range.Count);

    /// <summary><c>0-5 7 9-11</c>; "-" for none.</summary>
    public static string Show(IReadOnlyList<SlotRange> ranges) => ranges.Count == 0 ? "-" : string.Join(' ', ranges);

    /// <summary>As <see cref="Show(IReadOnlyList{SlotRange})"/>, cut after <paramref name="most"/> ranges.</summary>
    public static string Show(IReadOnlyList<SlotRange> ranges, int most) =>
        ranges.Count <= most ? Show(ranges) : $"{Show([.. ranges.Take(most)])} and {ranges.Count - most} more ranges";

    /// <summary>Parses <c>7</c> or <c>0-5</c>; null if the text is not a valid slot or slot range.</summary>
    public static SlotRange? ReadOne(string text)
    {
        var ends = text.Split('-');
        return ends.Length is 1 or 2
            && int.TryParse(ends[0], NumberStyles.None, CultureInfo.InvariantCulture, out var start)
            && int.TryParse(ends[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var end)
            && new SlotRange(start, end) is { IsValid: true } range
            ? range
            : null;
    }

    /// <summary>Sorts the ranges and merges overlapping or adjacent ones.</summary>
    public static IReadOnlyList<SlotRange> Normal(IEnumerable<SlotRange> ranges)
    {
        var normal = new List<SlotRange>();
        foreach (var range in ranges.OrderBy(range => range.Start))
        {
            if (normal.Count > 0 && normal[^1].End + 1 >= range.Start)
            {
                normal[^1] = normal[^1] with { End = Math.Max(normal[^1].End, range.End) };
            }
            else
            {
                normal.Add(range);
            }
        }

        return normal;
    }

    public static IReadOnlyList<SlotRange> Except(IReadOnlyList<SlotRange> from, IReadOnlyList<SlotRange> without)
    {
        var left = new List<SlotRange>();
        foreach (var range in from)
        {
            var start = range.Start;
            foreach (var hole in without.Where(hole => hole.End >= range.Start && hole.Start <= range.End))
            {
                if (hole.Start > start)
                {
                    left.Add(new SlotRange(start, hole.Start - 1));
                }

                start = Math.Max(start, hole.End + 1);
            }

            if (start <= range.End)
            {
                left.Add(range with { Start = start });
            }
        }

        return left;
    }

    public static IReadOnlyList<SlotRange> Common(IReadOnlyList<SlotRange> one, IReadOnlyList<SlotRange> other) => Except(one, Except(one, other));

    /// <summary>The slots that are in none of the ranges.</summary>
    public static IReadOnlyList<SlotRange> Missing(IEnumerable<SlotRange> ranges) => Except([SlotRange.All], Normal(ranges));

    /// <summary>The first <paramref name="count"/> slots, or all if there are fewer, and the rest.</summary>
    public static (IReadOnlyList<SlotRange> Taken, IReadOnlyList<SlotRange> Left) TakeFirst(IReadOnlyList<SlotRange> ranges, int count)
    {
        var taken = new List<SlotRange>();
        foreach (var range in ranges)
        {
            var here = Math.Min(count, range.Count);
            if (here > 0)
            {
                taken.Add(new SlotRange(range.Start, range.Start + here - 1));
                count -= here;
            }
        }

        return (taken, Except(ranges, taken));
    }

    /// <summary>The last <paramref name="count"/> slots, or all if there are fewer, and the rest.</summary>
    public static (IReadOnlyList<SlotRange> Taken, IReadOnlyList<SlotRange> Left) TakeLast(IReadOnlyList<SlotRange> ranges, int count)
    {
        var (left, taken) = TakeFirst(ranges, Math.Max(0, Count(ranges) - count));
        return (taken, left);
    }

    /// <summary>The ranges as start and end pairs, for CLUSTER subcommands.</summary>
    public static IEnumerable<string> Arguments(IEnumerable<SlotRange> ranges) =>
        ranges.SelectMany(range => new[] { range.Start, range.End }).Select(slot => slot.ToString(CultureInfo.InvariantCulture));

    /// <summary>Parses <c>0-99,200</c>, with blanks allowed. Returns the ranges or the problem.</summary>
    public static (IReadOnlyList<SlotRange>? Ranges, string? Problem) Read(string text)
    {
        var ranges = new List<SlotRange>();
        foreach (var word in text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
        {
            if (ReadOne(word) is not { } range)
            {
                return (null, $"'{word}' is not a slot or slot range (0 to {HashSlot.Count - 1}, such as 0-99,200)");
            }

            if (ranges.FindIndex(other => other.Start <= range.End && range.Start <= other.End) is var twice and >= 0)
            {
                return (null, $"{ranges[twice]} and {range} overlap: name each slot once");
            }

            ranges.Add(range);
        }

        return ranges.Count == 0 ? (null, "no slots are named") : (Normal(ranges), null);
    }

    public static IEnumerable<int> Slots(this IReadOnlyList<SlotRange> ranges)
    {
        foreach (var range in ranges)
        {
            for (var slot = range.Start; slot <= range.End; slot++)
            {
                yield return slot;
            }
        }
    }

    /// <summary>Whether <paramref name="slot"/> is in one of the ranges, which must ascend. O(log ranges).</summary>
    public static bool Contains(this IReadOnlyList<SlotRange> ranges, int slot)
    {
        var (low, high) = (0, ranges.Count - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            if (slot < ranges[middle].Start)
            {
                high = middle - 1;
            }
            else if (slot > ranges[middle].End)
            {
                low = middle + 1;
            }
            else
            {
                return true;
            }
        }

        return false;
    }
}
