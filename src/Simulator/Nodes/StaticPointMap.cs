using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Simulator.Nodes;

/// <summary>A map that is drawn once and never changes, like one from a cluster file.</summary>
internal sealed class StaticPointMap : PointMap
{
    private const int MostOwners = 5;

    private readonly ShardRouter[] _routers;

    public StaticPointMap(Simulation world, Prng random)
        : base(world, random)
    {
        var nodes = world.Nodes;
        var owners = Math.Min(nodes.Count, random.Chance(0.6) ? 3 : 1 + random.Below(MostOwners));
        ShardNode[] records =
            [.. nodes.Select(node => new ShardNode(IdOf(node), $"n{node.Index}", new NodeEndpoints(node.Host)))];
        Shard[] shards = [.. Enumerable.Range(0, Placement.ShardCount).Select(shard => new Shard(
            shard, Owner(shard), default, [.. Enumerable.Range(shard + 1, owners - 1).Select(Owner)],
            ShardState.Active))];
        _routers = Array.ConvertAll(records, record => new ShardRouter(record.Id, Placement, Mode, records, shards));

        NodeId Owner(int place) => records[place % records.Length].Id;
    }

    public override ShardRouter Of(SimulatedNode node) => _routers[node.Index];

    /// <summary>A machine keeps this id regardless of its control plane identity.</summary>
    public override NodeId IdOf(SimulatedNode node) => new(0, (ulong)node.Index + 1);

    public override SimulatedNode At(ShardNode peer) => World.Nodes[NodeOf(peer.Id)];
}
