using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Looks up in a store what a <see cref="ShardSession"/> asks, except to store something. Synchronous, and may take long; any thread.</summary>
/// <param name="store">Where points are kept.</param>
/// <param name="placement">What puts them into shards.</param>
public sealed class ShardContents(TimeSeriesStore store, ShardPlacement placement)
{
    /// <summary>What there is as of the last commit.</summary>
    /// <param name="request">Digests, or points.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    /// <exception cref="OrderedStoreFailure">What is there is damaged.</exception>
    public ShardAnswer Answer(ShardRequest request, CancellationToken ended) => request switch
    {
        ShardRequest.GetDigests { Level: DigestLevel.Shards } question => Page(question, DigestShards(question.Through, ended)),
        ShardRequest.GetDigests question when IsShard(question.Shard) => Page(question, Digest(question, ended)),
        ShardRequest.GetPoints question when IsShard(question.Shard) => Read(question),
        _ => new ShardAnswer.Refused($"there are {placement.ShardCount} shards here: {request}"),
    };

    private static ShardAnswer.Digests Page(ShardRequest.GetDigests question, SortedDictionary<long, ulong> parts)
    {
        var page = new List<PartDigest>();
        foreach (var (key, digest) in parts)
        {
            if (key >= question.From)
            {
                if (page.Count == ShardLimits.PartsPerAnswer)
                {
                    return new ShardAnswer.Digests(page, IsAll: false);
                }

                page.Add(new PartDigest(key, digest));
            }
        }

        return new ShardAnswer.Digests(page, IsAll: true);
    }

    /// <summary>No more than a window, whatever is asked for.</summary>
    private static (long FirstNs, long LastNs) RangeOf(long startNs, int bits)
    {
        bits = Math.Clamp(bits, 0, ShardWindows.WindowBits);
        var first = ShardWindows.StartOf(startNs, bits);
        return (first, first + (1L << bits) - 1);
    }

    private bool IsShard(int shard) => shard >= 0 && shard < placement.ShardCount;

    private SortedDictionary<long, ulong> DigestShards(ulong through, CancellationToken ended)
    {
        var shards = new SortedDictionary<long, ulong>();
        foreach (var shard in store.Shards())
        {
            var windows = store.DigestWindows(shard, through, ended);
            if (windows.Count > 0)
            {
                shards.Add(shard, windows.Values.Aggregate(0ul, (sum, window) => sum + window));
            }
        }

        return shards;
    }

    private SortedDictionary<long, ulong> Digest(ShardRequest.GetDigests question, CancellationToken ended)
    {
        if (question.Level == DigestLevel.Windows)
        {
            return store.DigestWindows(question.Shard, question.Through, ended);
        }

        if (question.Level == DigestLevel.Slices)
        {
            return store.DigestSlices(question.Shard, ShardWindows.WindowOf(question.StartNs), question.Through, ended);
        }

        using var reader = store.ReadShard(question.Shard);
        var (first, last) = RangeOf(question.StartNs, question.Bits);
        return question.Level == DigestLevel.Moments
            ? reader.DigestTimes(ShardWindows.MomentBits, first, last, question.Through, ended)
            : reader.DigestSeries(first, last, question.Through);
    }

    private ShardAnswer.Points Read(ShardRequest.GetPoints question)
    {
        using var reader = store.ReadShard(question.Shard);
        var (first, last) = RangeOf(question.StartNs, question.Bits);
        var page = reader.Read(question.Series, first, last, question.FromNs, ShardLimits.PointBytes);
        return new ShardAnswer.Points(page.Batches, page.Looked, page.NextNs);
    }
}
