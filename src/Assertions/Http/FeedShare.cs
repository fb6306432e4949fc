using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Http;

/// <summary>The subjects whose records one node contributes to a feed.</summary>
internal sealed class FeedShare
{
    /// <summary>The fingerprint of a node that contributes all records.</summary>
    public const ulong Everything = 0;

    private readonly MetaRange _map;
    private readonly HashSet<ulong> _ranges;

    /// <param name="map">Who keeps what.</param>
    /// <param name="among">The nodes that make up the feed. Each has the ranges that it serves and none before it does.</param>
    /// <param name="node">One of them.</param>
    public FeedShare(ClusterMap map, IReadOnlyList<NodeId> among, NodeId node)
    {
        var passage = new Passage(map.RangesVersion, among);
        (_map, IsFirst) = (map.Ranges, among[0] == node);
        _ranges = [.. map.Ranges.Ranges.Where(IsOwn).Select(range => range.Id)];
        Fingerprint = IsFirst && _ranges.Count == _map.Count ? Everything : HashBorders();

        // A node that is alone in a feed need not serve yet: what it lacks will arrive.
        bool IsOwn(RangeDescriptor range) =>
            range.Owners.Count == 0 ? IsFirst
            : among.Count == 1 ? range.IsOwnedBy(node)
            : passage.Speaker(range) == node;
    }

    /// <summary>It also has the records without a subject, which every node keeps.</summary>
    public bool IsFirst { get; }

    /// <summary>The same for the same subjects, however their ranges are split or merged.</summary>
    public ulong Fingerprint { get; }

    /// <summary>Chooses the nodes of a feed, and keeps those that it has where it can. Null if a range has none.</summary>
    /// <param name="map">Who keeps what.</param>
    /// <param name="before">The feed's position so far.</param>
    /// <param name="isAlone">This node has everything that the feed needs.</param>
    /// <param name="failed">Nodes that did not answer.</param>
    public static List<FeedPosition>? Plan(
        ClusterMap map, List<FeedPosition> before, bool isAlone, IReadOnlyCollection<NodeId> failed)
    {
        if ((isAlone ? [map.Self] : Choose(map, before, failed)) is not { } among)
        {
            return null;
        }

        var fresh = before.Exists(part => part.IsNow)
            ? before.Find(part => part.IsNow)
            : FeedPosition.Replaying(before.Min(part => part.SentThroughMs));
        return among.ConvertAll(node =>
        {
            var share = new FeedShare(map, among, node).Fingerprint;
            return before.FirstOrDefault(
                part => part.Node == node && part.Share == share, fresh with { Node = node, Share = share });
        });
    }

    public bool Covers(ReadOnlySpan<byte> subject) =>
        Fingerprint == Everything || (_map.Find(subject) is { } range && _ranges.Contains(range.Id));

    private static List<NodeId>? Choose(ClusterMap map, List<FeedPosition> before, IReadOnlyCollection<NodeId> failed)
    {
        if (Speakers.Choose(map, default, failed) is not { } chosen)
        {
            return null;
        }

        var kept = before.Select(part => part.Node).Except(failed).Where(map.MayRead)
            .Where(node => node == map.Self || map.Find(node) is { IsAlive: true });
        var candidates = new Passage(map.RangesVersion, [.. kept.Union(chosen)]);
        return [.. candidates.Among.Where(node => candidates.SpokenFor(node, map.Ranges).Count > 0)];
    }

    /// <summary>Hashes the places at which the share begins or ends.</summary>
    private ulong HashBorders()
    {
        var borders = new ByteWriter();
        borders.Bool(IsFirst);
        for (var shard = 0; shard < _map.ShardCount; shard++)
        {
            var isInside = false;
            foreach (var range in _map.Of(shard))
            {
                if (_ranges.Contains(range.Id) != isInside)
                {
                    isInside = !isInside;
                    borders.Varint((ulong)shard);
                    borders.Bytes(range.Start.Span);
                }
            }
        }

        return (Hash64.Of(borders.Written) >> 16) | 1;
    }
}
