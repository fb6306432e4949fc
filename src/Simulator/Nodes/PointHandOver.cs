using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>Detects when a leaving node has handed over its points and hints, like <c>HandOverWatch</c>.</summary>
internal sealed class PointHandOver(SimulatedNode node)
{
    private int _emptyChecks;

    /// <summary>Requires two empty checks in a row: a write may have been in flight during the first.</summary>
    public bool IsDone => _emptyChecks >= 2;

    public void Check()
    {
        var (topology, self, store) = (node.Control.Topology, node.Identity.Node, node.Points.Store);
        if (!topology.IsLeaving(self) || topology.RangesOwnedBy(self) > 0)
        {
            _emptyChecks = 0;
        }
        else if (store.Shards().Any(shard => store.DigestWindows(shard, ulong.MaxValue).Count > 0))
        {
            _emptyChecks = 0;
            node.Points.Comparisons.Repair();
        }
        else
        {
            _emptyChecks = node.Points.Hints.IsEmpty ? _emptyChecks + 1 : 0;
        }
    }
}
