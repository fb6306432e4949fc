using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Store;

/// <summary>Points that some node accepted together, or what is left of them.</summary>
/// <param name="Database">Where.</param>
/// <param name="Policy">Its retention policy.</param>
/// <param name="Version"><see cref="HybridTime.Packed"/> of when they were accepted.</param>
/// <param name="Points">For <see cref="Model.PointBatch.TryLoad"/>.</param>
internal sealed record VersionedPoints(string Database, string Policy, ulong Version, ReadOnlyMemory<byte> Points);

/// <summary>A shard at one commit as other nodes compare it: sums of hashes of its values, and points with their versions. One thread; dispose it.</summary>
/// <remarks>Values that have expired here do not count. Series go by their <see cref="PointHash.OfSeries"/>.</remarks>
internal sealed class ShardReader : IDisposable
{
    private readonly StoreReader _reader;
    private readonly SeriesRows _rows;

    /// <param name="reader">Of this shard only; disposed with this.</param>
    internal ShardReader(StoreReader reader) => (_reader, _rows) = (reader, reader.Rows());

    /// <summary>What points come to by time: parts of 2^<paramref name="bits"/> ns, each under its first nanosecond. Those without points are left out.</summary>
    /// <param name="bits">0..62.</param>
    /// <param name="fromNs">The first time, included.</param>
    /// <param name="toNs">The last time, included.</param>
    /// <param name="through">Values with a higher version do not count.</param>
    /// <param name="cancel">Looked at between series.</param>
    public SortedDictionary<long, ulong> DigestTimes(int bits, long fromNs, long toNs, ulong through, CancellationToken cancel = default)
    {
        var (sums, query) = (new Dictionary<long, DigestSum>(), new SumQuery(Shard: 0, bits, through, cancel));
        foreach (var (key, series) in ByPlace(fromNs, toNs))
        {
            query.AddTo(sums, key, _rows.Read(series, fromNs, toNs));
        }

        return new(sums.Where(sum => sum.Value.Count > 0).ToDictionary(sum => sum.Key, sum => sum.Value.Digest));
    }

    /// <summary>What they come to by series; those without points are left out.</summary>
    /// <param name="fromNs">The first time, included.</param>
    /// <param name="toNs">The last time, included.</param>
    /// <param name="through">Values with a higher version do not count.</param>
    public SortedDictionary<long, ulong> DigestSeries(long fromNs, long toNs, ulong through)
    {
        var sums = new SortedDictionary<long, ulong>();
        foreach (var (key, series) in ByPlace(fromNs, toNs))
        {
            var sum = new DigestSum();
            foreach (var slice in _rows.Read(series, fromNs, toNs))
            {
                sum.Add(key, slice, through);
            }

            if (sum.Count > 0)
            {
                sums[key] = sums.GetValueOrDefault(key) + sum.Digest;
            }
        }

        return sums;
    }

    /// <inheritdoc/>
    public void Dispose() => _reader.Dispose();

    /// <summary>Fills a page with the rows from one time to another. Returns where to go on; null after the last
    /// row.</summary>
    /// <param name="wanted">The hashes of the series; null for all.</param>
    /// <param name="fromNs">The first time, included.</param>
    /// <param name="toNs">The last time, included.</param>
    /// <param name="from">What is before it is left out.</param>
    /// <param name="page">Empty.</param>
    internal GroupCursor? ReadGroups(
        IReadOnlySet<long>? wanted, long fromNs, long toNs, GroupCursor from, GroupPage page)
    {
        foreach (var (key, series) in ByPlace(fromNs, toNs, from.Series))
        {
            var place = PlaceOf(series);
            if (wanted?.Contains(key) == false)
            {
                continue;
            }

            var firstNs = place == from.Series ? Math.Max(fromNs, from.TimeNs) : fromNs;
            foreach (var (rows, start, end) in _rows.Read(series, firstNs, toNs))
            {
                for (var row = start; row < end; row = page.Add(series, rows, row, end))
                {
                    if (page.IsFull)
                    {
                        return new GroupCursor(place, rows.Times[row]);
                    }
                }
            }
        }

        return null;
    }

    /// <summary>Orders series by policy, and within one as the ordered store does.</summary>
    private static long PlaceOf(Series series) => ((long)series.Measurement.Policy.Number << 32) | (uint)series.Number;

    /// <summary>The series that may have points from one time to another, from a place on.</summary>
    private IEnumerable<(long Key, Series Series)> ByPlace(long fromNs, long toNs, long place = 0)
    {
        var policies = _reader.Databases.SelectMany(database => database.Policies);
        foreach (var policy in policies.Where(policy => policy.Number >= place >> 32).OrderBy(policy => policy.Number))
        {
            var hash = PointHash.OfPolicy(policy.Database.Name, policy.Settings.Name);
            var first = policy.Number == place >> 32 ? int.CreateSaturating((uint)place) : 0;
            foreach (var series in _reader.Finder.ByNumber(policy, new(Math.Max(fromNs, policy.CutoffNs), toNs), first))
            {
                yield return (PointHash.OfSeries(hash, series.Id), series);
            }
        }
    }
}
