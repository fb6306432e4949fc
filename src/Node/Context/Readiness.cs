using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Context;

/// <summary>Decides from a topology whether a node can serve claims and points. Pure.</summary>
internal static class Readiness
{
    /// <summary>Why the node must not serve (the cluster would miss acknowledged writes); null if it may.</summary>
    /// <remarks>A new address may still be recorded for another member, so the node would count itself twice.</remarks>
    public static string? Refusal(Topology topology, NodeId self, NodeEndpoints endpoints) => Removal(topology, self)
        ?? (topology.Machines.Count > 1 && topology.Find(self) is { } node
            && !Departures.SharesAddress(node.Endpoints, endpoints)
            ? "The cluster has not recorded this node's new address yet. Try again in a moment"
            : null);

    /// <summary>Refusals that also apply to peers: one with an old topology would count this node as a copy.</summary>
    public static string? Removal(Topology topology, NodeId self) =>
        topology.IsRemoved()
            ? "This node was removed from its cluster. Use another node, or add this one to a cluster again"
        : topology.IsLeaving(self) && topology.RangesOwnedBy(self) == 0
            ? "This node is being removed from its cluster. Use another node"
        : null;

    /// <summary>Why no range can take a write at the default consistency level; null if one can.</summary>
    /// <remarks>A single unavailable range is unavailable through every node, so it makes no node unready.</remarks>
    public static string? Unwritable(Topology topology, RangeKind kind, Func<NodeId, bool> isUp)
    {
        var keepers = topology.Machines.Where(node => node.Keeps(kind)).ToList();
        var up = keepers.Select(node => node.Id).Where(isUp).ToHashSet();
        var ranges = topology.MapOf(kind).Count;
        return up.Count == keepers.Count || ranges == 0 || UnwritableRanges(topology, kind, up) < ranges ? null
            : TooFew(kind, up.Count, keepers.Count);
    }

    /// <summary>Counts the ranges that the model's live nodes cannot write at the default level.</summary>
    public static int UnwritableRanges(Topology topology, RangeKind kind, IReadOnlySet<NodeId> up)
    {
        var (minimum, level) = (topology.MinCopies(kind), Consistencies.Of(PointSettings.ModeOf(topology)));
        return topology.MapOf(kind).Ranges.Count(range => !IsWritable(range));

        // Hints count as copies of a claim, and of a point only at consistency=any.
        bool IsWritable(RangeDescriptor range)
        {
            var owners = range.Owners.Count(owner => owner.IsServing && up.Contains(owner.Node));
            var serving = Math.Max(1, range.Serving);
            return kind == RangeKind.Assertions
                ? owners > 0 && up.Count >= Math.Max(minimum, AckLevels.CopiesOf(AckLevel.Quorum, serving))
                : level == Consistency.Any || owners >= Math.Max(minimum, Consistencies.CopiesOf(level, serving));
        }
    }

    /// <summary>The same for the points of a static cluster.</summary>
    public static string? Unwritable(ShardRouter router, Func<NodeId, bool> isUp) =>
        UnwritableRanges(router, isUp) < router.Shards.Count ? null
        : TooFew(RangeKind.TimeSeries, router.Nodes.Count(node => isUp(node.Id)), router.Nodes.Count);

    public static int UnwritableRanges(ShardRouter router, Func<NodeId, bool> isUp)
    {
        var level = Consistencies.Of(router.Mode);
        return level == Consistency.Any ? 0
            : router.Shards.Count(shard => shard.Owners.Count(isUp) < Consistencies.CopiesOf(level, shard.Owners.Count));
    }

    private static string TooFew(RangeKind kind, int up, int all) =>
        $"too few nodes are up to store {(kind == RangeKind.Assertions ? "a claim" : "a point")}: {up} of {all}";
}
