using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>Time-series shard owners and operators, without points: new owners catch up after a delay.</summary>
internal sealed class ShardOperators(Simulation world, Prng random)
{
    /// <summary>Settings for few shards, and for replacing unreachable owners within a run.</summary>
    public static IReadOnlyList<Setting> Settings { get; } = [new("timeseries_shards", "6"), new("timeseries_replace_after", "10"), new("timeseries_moves", "3")];

    /// <summary>Owners keep catching up while the cluster heals, but operators stop.</summary>
    public void Start() => world.Queue.At(world.Now + random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(200)), () =>
    {
        if (world.Nodes[random.Below(world.Nodes.Count)] is { Up: true } node && node.Control.Topology.TimeSeries is { ShardCount: > 0 } map)
        {
            if (!world.IsHealing && random.Below(20) == 0)
            {
                Move(node, map.Of(random.Below(map.ShardCount))[0]);
            }
            else
            {
                CatchUp(node, map);
            }
        }

        Start();
    });

    private void Move(SimulatedNode node, RangeDescriptor shard)
    {
        NodeId[] owners = [.. node.Control.Topology.Nodes.Select(member => member.Id).Where(_ => random.Chance(0.5))];
        world.Workload.Propose(node, "MoveRange", id => new TopologyCommand.MoveRange(id, shard.Id, shard.Generation, owners));
    }

    private void CatchUp(SimulatedNode node, MetaRange map)
    {
        var self = node.Identity.Node;
        foreach (var shard in map.Ranges.Where(shard => shard.IsOwnedBy(self) && !shard.IsServedBy(self) && random.Chance(0.3)))
        {
            world.Workload.Propose(node, "RangeCaughtUp", id => new TopologyCommand.RangeCaughtUp(id, shard.Id, shard.Generation, self));
        }
    }
}
