using System.Text;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>The distinct tags of some series.</summary>
/// <remarks>No LINQ over tags: it is not precompiled, and SHOW runs too seldom for the JIT to optimize it.</remarks>
internal static class TagValues
{
    private const long BytesPerValue = 32;

    /// <summary>The tags with some keys, by key and value.</summary>
    public static Tag[] Of(IReadOnlyList<Series> series, Func<string, bool> hasKey)
    {
        var (keys, found) = (new SpanTable(), new List<Values?>());
        foreach (var one in series)
        {
            for (var tags = new TagReader(one.Key); tags.MoveNext();)
            {
                var key = keys.Find(tags.Key);
                if (key < 0)
                {
                    key = keys.Add(tags.Key);
                    var name = Encoding.UTF8.GetString(tags.Key);
                    found.Add(hasKey(name) ? new Values(name) : null);
                }

                found[key]?.Distinct.Add(Encoding.UTF8.GetString(tags.Value));
            }
        }

        return Joined(found.OfType<Values>()
            .Select(values => new Sorted(values.Key, values.Distinct.Order(StringComparer.Ordinal).ToArray())));
    }

    /// <summary>The same of all series of a measurement, from its index.</summary>
    public static Tag[] Of(StoreReader reader, Measurement measurement, Func<string, bool> hasKey, Budget budget) =>
        Joined(reader.TagKeys(measurement).Where(hasKey).Select(key =>
        {
            // A value counts as the one series that a search with a condition would find for it.
            var values = reader.TagValues(measurement, key, budget.Stop);
            budget.TakeSeries(values.Count);
            budget.Hold(BytesPerValue * values.Count);
            return new Sorted(key, values);
        }));

    private static Tag[] Joined(IEnumerable<Sorted> keys)
    {
        var sorted = keys.OrderBy(key => key.Key, StringComparer.Ordinal).ToList();
        var (all, at) = (new Tag[sorted.Sum(key => key.Values.Count)], 0);
        foreach (var (key, values) in sorted)
        {
            foreach (var value in values)
            {
                all[at++] = new Tag(key, value);
            }
        }

        return all;
    }

    private sealed record Sorted(string Key, IReadOnlyList<string> Values);

    private sealed record Values(string Key)
    {
        public HashSet<string> Distinct { get; } = [];
    }
}
