using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.TimeSeries;

/// <summary>Decides what becomes of a store that has missed deletions which its cluster has forgotten.</summary>
internal static class OutdatedStore
{
    private const string Problem = "this node's points are outdated: it has missed deletions that the cluster has forgotten";

    /// <summary>Has the store replaced if every acknowledged point had a second copy. Returns what users are told.</summary>
    public static string Handle(NodeContext node)
    {
        if (node.Cluster.Topology.MinCopies(RangeKind.TimeSeries) == 1)
        {
            return $"{Problem}. It may have the only copy of other points. To refill it from the other nodes, stop it "
                + $"and move 'wal/hints-ts', {ModelStore.Points.Directories} aside";
        }

        node.Status.Damage.Replace(ModelStore.Points, ModelStore.OutdatedMark);
        return $"{Problem}. A restart sets them aside and refills the store";
    }
}
