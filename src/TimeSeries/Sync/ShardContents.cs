using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Looks up in a store what a <see cref="ShardSession"/> asks, except to store something. Synchronous, and may take long; any thread.</summary>
/// <param name="store">Where points are kept.</param>
internal sealed class ShardContents(TimeSeriesStore store)
{
    private int ShardCount => store.Placement?.ShardCount ?? 0;

    /// <summary>What there is as of the last commit.</summary>
    /// <param name="request">Digests, or points.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    /// <exception cref="OrderedStoreFailure">What is there is damaged.</exception>
    public ShardAnswer Answer(ShardRequest request, CancellationToken ended) => request switch
    {
        ShardRequest.GetDigests { Level: DigestLevel.Shards } question => Page(question, DigestShards(question.Through, ended)),
        ShardRequest.GetDigests question when IsShard(question.Shard) => Page(question, Digest(question, ended)),
        ShardRequest.GetGroups question when IsShard(question.Shard) => Read(question),
        _ => new ShardAnswer.Refused($"there are {ShardCount} shards here: {request}"),
    };

    private static PartDigest PartOf(long key, DigestSum sum) => new(key, sum.Digest) { Count = sum.Count };

    private static IEnumerable<PartDigest> PartsOf(SortedDictionary<long, ulong> digests) =>
        digests.Select(part => new PartDigest(part.Key, part.Value));

    private static ShardAnswer.Digests Page(ShardRequest.GetDigests question, IEnumerable<PartDigest> parts)
    {
        var page = parts.Where(part => part.Key >= question.From).Take(ShardLimits.PartsPerAnswer + 1).ToList();
        return new([.. page.Take(ShardLimits.PartsPerAnswer)], IsAll: page.Count <= ShardLimits.PartsPerAnswer);
    }

    /// <summary>No more than a window, whatever is asked for.</summary>
    private static (long FirstNs, long LastNs) RangeOf(long startNs, int bits)
    {
        bits = Math.Clamp(bits, 0, ShardWindows.WindowBits);
        var first = ShardWindows.StartOf(startNs, bits);
        return (first, first + (1L << bits) - 1);
    }

    private bool IsShard(int shard) => shard >= 0 && shard < ShardCount;

    private List<PartDigest> DigestShards(ulong through, CancellationToken ended)
    {
        using var view = store.ViewSums(shard: null, ended);
        var shards = view.Shards
            .Select(shard => PartOf(shard, DigestSum.Of(view.Sums(new(shard, SumPage.Bits, through, ended)).Values)));
        return [.. shards.Where(shard => shard.Count > 0)];
    }

    private IEnumerable<PartDigest> Digest(ShardRequest.GetDigests question, CancellationToken ended)
    {
        if (question.Level == DigestLevel.Windows)
        {
            return store.SumWindows(question.Shard, question.Through, ended)
                .Select(window => PartOf(window.Key, window.Value));
        }

        if (question.Level == DigestLevel.Slices)
        {
            return PartsOf(
                store.DigestSlices(question.Shard, ShardWindows.WindowOf(question.StartNs), question.Through, ended));
        }

        using var reader = store.ReadShard(question.Shard);
        var (first, last) = question is { Level: DigestLevel.Series, LastNs: { } end }
            ? (question.StartNs, end)
            : RangeOf(question.StartNs, question.Bits);
        return PartsOf(question.Level == DigestLevel.Moments
            ? reader.DigestTimes(ShardWindows.MomentBits, first, last, question.Through, ended)
            : reader.DigestSeries(first, last, question.Through));
    }

    private ShardAnswer.Groups Read(ShardRequest.GetGroups question)
    {
        using var reader = store.ReadShard(question.Shard);
        var (page, wanted) =
            (new GroupPage(ShardLimits.PointBytes), question.Series.Count == 0 ? null : question.Series.ToHashSet());
        var next = reader.ReadGroups(wanted, question.FirstNs, question.LastNs, question.From, page);
        return new ShardAnswer.Groups(page.Batches(), page.Values, next);
    }
}
