using Trefoil.Replication.Merkle;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>Serves the requests of a local or remote <see cref="SyncSession"/> alike. Thread-safe.</summary>
internal sealed class SyncAnswers
{
    private readonly IOrderedStore _store;
    private readonly RangeTrees _ranges;

    internal SyncAnswers(IOrderedStore store, RangeTrees ranges) => (_store, _ranges) = (store, ranges);

    /// <summary>Replies immediately from committed data. <see cref="SyncRequest.StoreRecords"/> takes the normal write
    /// path instead: see <see cref="ReceivedRecords"/>.</summary>
    public SyncAnswer Answer(SyncRequest request) => request switch
    {
        { Problem: { } problem } => new SyncAnswer.Refused(problem),
        SyncRequest.GetSubtree subtree => Subtree(subtree),
        SyncRequest.FetchRecords fetch => Fetch(fetch),
        SyncRequest.ScanRecords scan => Scan(scan),
        _ => throw new ArgumentException($"{request?.GetType()} is not answered here", nameof(request)),
    };

    private SyncAnswer Subtree(SyncRequest.GetSubtree request)
    {
        var nodes = new List<ulong[]>(request.Nodes.Count);
        var (root, count) = (default(SetDigest), 0L);
        var refusal = _ranges.Ask(request.Set, tree =>
        {
            (root, count) = (tree.Root, tree.Count);
            for (var i = 0; request.Level < DigestTree.Levels && i < request.Nodes.Count; i++)
            {
                nodes.Add(tree.Children(request.Level, request.Nodes[i]));
            }
        });
        if (refusal is not null)
        {
            return new SyncAnswer.Refused(refusal);
        }

        if (request.Level == DigestTree.Levels)
        {
            using var leaves = Open(request.Set);
            for (var (i, bytes) = (0, 0); i < request.Nodes.Count && bytes < SyncLimits.AnswerBytes; i++)
            {
                nodes.Add([.. leaves.List(request.Nodes[i]).Select(record => record.Digest)]);
                bytes += sizeof(ulong) * nodes[^1].Length;
            }
        }

        return new SyncAnswer.Subtree(root, count, nodes);
    }

    private SyncAnswer Fetch(SyncRequest.FetchRecords request)
    {
        if (_ranges.Refuse(request.Set) is { } refusal)
        {
            return new SyncAnswer.Refused(refusal);
        }

        using var leaves = Open(request.Set);
        return new FetchedPage(leaves).Read(request.Records);
    }

    private SyncAnswer Scan(SyncRequest.ScanRecords request)
    {
        var map = _ranges.Map;
        if (_ranges.Refuse(request.Set) is { } refusal)
        {
            return new SyncAnswer.Refused(refusal);
        }

        if (request.Set == RangeTrees.Bodiless)
        {
            using var leaves = Open(request.Set);
            return new BodilessPage(_ranges, leaves).Read(request.From.Span);
        }

        if (map.Find(request.Set.Id) is not { } range)
        {
            return new SyncAnswer.Scanned([], default);
        }

        using var snapshot = _store.Snapshot();
        using var page = new RangePage(snapshot, range, map.ShardCount);
        return page.Read(request.From.Span);
    }

    private LeafScan Open(SetName set)
    {
        var map = _ranges.Map;
        return new LeafScan(_store, map, set == RangeTrees.Bodiless ? null : map.Find(set.Id));
    }
}
