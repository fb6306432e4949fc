using System.Collections.Immutable;
using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>What stays in memory of a measurement's series in the cold index.</summary>
/// <param name="Count">How many they are.</param>
/// <param name="Bounds">Their points are within these times.</param>
/// <param name="TagKeys">How many have each tag key.</param>
internal sealed record ColdSummary(int Count, TimeBounds Bounds, ImmutableSortedDictionary<string, int> TagKeys)
{
    public static readonly ColdSummary Empty =
        new(0, TimeBounds.None, ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal));

    public static ColdSummary Read(ReadOnlySpan<byte> value)
    {
        var reader = new ByteReader(value);
        var keys = Empty.TagKeys.ToBuilder();
        var (count, bounds) = (reader.Count(int.MaxValue), new TimeBounds((long)reader.UInt64(), (long)reader.UInt64()));
        while (reader.Remaining > 0 && !reader.Failed)
        {
            keys[reader.Text(CatalogRecord.MaxName)] = reader.Count(count);
        }

        return reader.Ended ? new(count, bounds, keys.ToImmutable()) : throw CatalogTables.Damaged("cold series");
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint((ulong)Count);
        writer.UInt64((ulong)Bounds.FirstNs);
        writer.UInt64((ulong)Bounds.LastNs);
        foreach (var (key, count) in TagKeys)
        {
            writer.Text(key);
            writer.Varint((ulong)count);
        }
    }

    public bool MayHave(TimeBounds times) => Count > 0 && Bounds.Overlaps(times);

    /// <summary>Series that the index has already only extend the bounds.</summary>
    public ColdSummary With(IReadOnlyList<Series> series) => Changed(series.Where(one => !one.IsInColdIndex), 1) with
    {
        Bounds = series.Aggregate(Bounds, (all, one) => all.Union(one.Bounds)),
    };

    public ColdSummary Without(IEnumerable<Series> series) => Changed(series.Where(one => one.IsInColdIndex), -1);

    private ColdSummary Changed(IEnumerable<Series> series, int step)
    {
        var (count, keys) = (Count, new Dictionary<string, int>(TagKeys));
        foreach (var one in series)
        {
            count += step;
            for (var tags = new TagReader(one.Key); tags.MoveNext();)
            {
                var key = Encoding.UTF8.GetString(tags.Key);
                keys[key] = keys.GetValueOrDefault(key) + step;
            }
        }

        return count == 0 ? Empty : new(count, Bounds, Empty.TagKeys.AddRange(keys.Where(key => key.Value > 0)));
    }
}
