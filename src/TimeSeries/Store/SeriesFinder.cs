using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>Finds the series that a reader sees, in memory and in the cold index. One thread.</summary>
/// <remarks>Memory is always searched first: a series that leaves it meanwhile is then found in the epoch.</remarks>
internal sealed class SeriesFinder(
    Catalog catalog, IndexEpoch epoch, IOrderedReader snapshot, ulong lsn, IReadOnlySet<int>? shards)
{
    /// <summary>If a range has more than this share of a policy's series, one pass over all rows costs less than to
    /// list and sort the range for each page of a copy.</summary>
    private const int ScanShare = 16;

    public ColdReader Stored => field ??= new(snapshot, catalog, epoch, lsn, shards);

    public TagIndex IndexOf(Measurement measurement) => catalog.Series.IndexOf(measurement);

    public bool Sees(Series series) => series.IsAt(lsn) && shards?.Contains(series.Shard) != false;

    /// <summary>In the order of their keys. <paramref name="loaded"/> is told of each that takes new memory.</summary>
    public List<Series> Select(
        Measurement measurement, TagPredicate? where, TimeBounds times, Action<Series>? loaded, CancellationToken stop)
    {
        var candidates = where?.Narrow(IndexOf(measurement)) ?? IndexOf(measurement).All;
        List<Series> hot = [], cold = [];
        foreach (var series in candidates.InOrder)
        {
            stop.ThrowIfCancellationRequested();
            if (series.Bounds.Overlaps(times) && Sees(series) && where?.Holds(series) != false)
            {
                hot.Add(series);
            }
        }

        foreach (var series in Cold(measurement, where, times))
        {
            stop.ThrowIfCancellationRequested();
            if (where?.Holds(series) != false)
            {
                loaded?.Invoke(series);
                cold.Add(series);
            }
        }

        cold.Sort(Series.Compare);
        return cold.Count == 0 ? hot : [.. Merge(hot, cold, Series.Compare)];
    }

    /// <summary>Includes all that match and that a search of memory has missed. Some may come twice.</summary>
    public IEnumerable<Series> Cold(Measurement measurement, TagPredicate? where, TimeBounds times) =>
        measurement.Cold.MayHave(times)
            ? Evicted(measurement, times).Concat(Stored.Candidates(measurement, where, times))
            : [];

    /// <summary>At least one cold series for each value of a tag.</summary>
    public IEnumerable<Series> ColdOfEach(Measurement measurement, string key) => measurement.Cold.TagKeys.ContainsKey(key)
        ? Evicted(measurement, TimeBounds.All).Where(series => !series.ValueOf(key).IsEmpty)
            .Concat(Stored.FirstOfEach(measurement, key))
        : [];

    /// <summary>Streams a measurement's series in the order of their keys, from one key if it is given.</summary>
    public IEnumerable<Series> ByName(Measurement measurement, byte[]? firstKey)
    {
        Series? first = firstKey is null ? null : new Series(measurement, firstKey);
        var hot = From(IndexOf(measurement).All.InOrder, first).Where(Sees);
        if (measurement.Cold.Count == 0)
        {
            return hot;
        }

        Series[] evicted = [.. Evicted(measurement, TimeBounds.All)];
        Array.Sort(evicted, Series.Compare);
        var loaded = Merge(hot, From(evicted, first), Series.Compare);
        return Merge(loaded, Stored.ByName(measurement, firstKey), Series.Compare);
    }

    /// <summary>Streams a policy's series that overlap some times by number, from one number on.</summary>
    public IEnumerable<Series> ByNumber(Policy policy, TimeBounds times, int first = 0)
    {
        var found = Hot(policy, times);
        var measurements = policy.Measurements.Where(measurement => measurement.Cold.MayHave(times)).ToList();
        var isListed = true;
        if (measurements.Count > 0)
        {
            found.AddRange(Evicted(times).Where(series => series.Measurement.Policy == policy));
            var most = Stored.Visited + (policy.SeriesCount / ScanShare);
            found.AddRange(measurements.SelectMany(measurement => Stored.Candidates(measurement, null, times))
                .TakeWhile(_ => isListed = Stored.Visited <= most));
        }

        var sorted = found.Where(series => series.Number >= first).OrderBy(series => series.Number);
        var rest = isListed ? [] : Stored.ByNumber(policy, times, first);
        return Merge(sorted, rest, static (left, right) => left.Number - right.Number);
    }

    /// <summary>A policy's series in memory that overlap some times, in no order.</summary>
    public List<Series> Hot(Policy policy, TimeBounds times)
    {
        var found = new List<Series>();
        foreach (var measurement in policy.Measurements)
        {
            foreach (var series in IndexOf(measurement).All)
            {
                if (series.Bounds.Overlaps(times) && Sees(series))
                {
                    found.Add(series);
                }
            }
        }

        return found;
    }

    private static IEnumerable<Series> From(IReadOnlyList<Series> sorted, Series? first)
    {
        var (low, high) = (0, first is null ? 0 : sorted.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Series.Compare(sorted[middle], first!.Value) < 0 ? (middle + 1, high) : (low, middle);
        }

        return Enumerable.Range(low, sorted.Count - low).Select(at => sorted[at]);
    }

    /// <summary>Merges two sorted sequences. A series comes once, and from the first if both have it.</summary>
    private static IEnumerable<Series> Merge(IEnumerable<Series> first, IEnumerable<Series> second, Comparison<Series> order)
    {
        using IEnumerator<Series> left = first.GetEnumerator(), right = second.GetEnumerator();
        var (hasLeft, hasRight) = (left.MoveNext(), right.MoveNext());
        Series? last = null;
        HashSet<int> parts = []; // of one key, in different shards
        while (hasLeft || hasRight)
        {
            var takesLeft = !hasRight || (hasLeft && order(left.Current, right.Current) <= 0);
            var series = takesLeft ? left.Current : right.Current;
            if (last?.HasKeyOf(series) == false)
            {
                parts.Clear();
            }

            if (parts.Add(series.Number))
            {
                last = series;
                yield return series;
            }

            (hasLeft, hasRight) = takesLeft ? (left.MoveNext(), hasRight) : (hasLeft, right.MoveNext());
        }
    }

    private IEnumerable<Series> Evicted(Measurement measurement, TimeBounds times) =>
        Evicted(times).Where(series => series.Measurement == measurement);

    private IEnumerable<Series> Evicted(TimeBounds times) =>
        epoch.Evicted.Where(series => Sees(series) && series.Bounds.Overlaps(times));
}
