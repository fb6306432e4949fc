using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Simulator.Clients;

namespace Trefoil.Simulator.Nodes;

/// <summary>The map that each node derives from its topology, as <c>AgreedShards</c> does in a real node.</summary>
internal sealed class TopologyPointMap(Simulation world, Prng random) : PointMap(world, random)
{
    // // A quorum of two copies survives no outage.
    private readonly int _replicas =
        random.Chance(0.6) || world.Options.Scenario?.Lifecycle is ClusterLifecycle.Outages or ClusterLifecycle.Sickness
            ? 3
            : 2;
    private readonly View?[] _views = new View?[world.Nodes.Count];

    /// <summary>The cluster settings that define the drawn map.</summary>
    public IReadOnlyList<Setting> Settings =>
    [
        new(PointSettings.StrategyKey, Placement.Strategy.ToText()),
        new(PointSettings.ModeKey, Mode.ToString().ToLowerInvariant()),
        new("timeseries_shards", $"{Placement.ShardCount}"),
        new("timeseries_replicas", $"{_replicas}"),
        new("timeseries_replace_after", "10"),
    ];

    public override ShardRouter Of(SimulatedNode node) => ViewOf(node).Router;

    public override NodeId IdOf(SimulatedNode node) => node.Identity.Node;

    /// <summary>Calls go to an address, and whichever machine is there answers.</summary>
    public override SimulatedNode? At(ShardNode peer) => peer.Rpc.Port == 0 ? null : World.NodeAt(peer.Rpc.Host);

    public override bool AnswersPeers(SimulatedNode node) => ViewOf(node).WasPlaced;

    /// <summary>Mirrors the refusals of <c>NodeStatus</c>. A removed node has no open shard.</summary>
    public override bool TakesWrites(SimulatedNode node)
    {
        var (topology, self) = (node.Control.Topology, IdOf(node));
        return !topology.IsUnopened() && !(topology.IsLeaving(self) && topology.RangesOwnedBy(self) == 0)
            && topology.Find(self)?.Endpoints is { RpcPort: > 0 } recorded && recorded.Host == node.Host;
    }

    private View ViewOf(SimulatedNode node)
    {
        var (topology, self, last) = (node.OwnerTopology, IdOf(node), _views[node.Index]);
        var seen = (node.Life, topology.TimeSeries, topology.Nodes, topology.Settings);
        if (last is not null && last.Seen == seen)
        {
            return last;
        }

        var router = ShardRouter.Of(topology, self);
        var wasPlaced = router is not null || (last is { WasPlaced: true } && last.Seen.Life == node.Life);
        return _views[node.Index] = new View(seen, router ?? ShardRouter.Closed(self, Placement), wasPlaced);
    }

    private sealed record View(
        (uint Life, MetaRange Shards, IReadOnlyList<NodeRecord> Nodes, IReadOnlyList<Setting> Settings) Seen,
        ShardRouter Router,
        bool WasPlaced);
}
