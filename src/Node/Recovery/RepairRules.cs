using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.Recovery;

/// <summary>Decides whether a node may give up a store without an operator. Pure.</summary>
internal static class RepairRules
{
    /// <summary>Whether every acknowledged write of the store has had a second copy.</summary>
    public static bool HadSecondCopies(Topology topology, ModelStore store) => store.Kind is { } kind
        ? topology.HadSecondCopies(kind)
        : topology.MinCopies() > 1 && !topology.AcceptsOneCopy();

    /// <summary>Whether all other copies of what the store holds exist, and are on healthy machines.</summary>
    public static bool IsCovered(Topology topology, NodeId self, ModelStore store, IReadOnlySet<NodeId> healthy)
    {
        if (store.Kind is not { } kind)
        {
            return topology.ShardOf(store.MemberOn(self)) is not { } shard || !topology.HoldsKeys(shard)
                || AreEnough(shard.ReplicaSet.Select(topology.MachineOf), PlacementSettings.Copies);
        }

        var replicas = RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas;
        var copies = Math.Min(topology.Machines.Count, replicas);
        return topology.MapOf(kind).Ranges.All(
            range => AreEnough(range.Owners.Where(owner => owner.IsServing).Select(owner => owner.Node), copies));

        bool AreEnough(IEnumerable<NodeId> holders, int wanted) =>
            holders.Count(healthy.Contains) >= Math.Max(wanted, holders.Count()) - 1;
    }
}
