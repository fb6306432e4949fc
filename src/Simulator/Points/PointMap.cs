using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Simulator.Points;

/// <summary>Who keeps which points: drawn once and never changed, as a cluster file has it.</summary>
internal sealed class PointMap
{
    private const int Shards = 4;
    private const int MostOwners = 5;
    private const long HourNs = 3_600_000_000_000;

    private readonly ShardRouter[] _routers;

    public PointMap(int nodes, Prng random)
    {
        ShardingStrategy[] strategies =
            [new ShardingStrategy.BySeries(), new ShardingStrategy.ByMeasurement(), new ShardingStrategy.ByTime(HourNs), new ShardingStrategy.Composite(HourNs)];
        var placement = new ShardPlacement(strategies[random.Below(strategies.Length)], Shards);
        var mode = (ReplicationMode)random.Below(Enum.GetValues<ReplicationMode>().Length);
        var owners = Math.Min(nodes, random.Chance(0.6) ? 3 : 1 + random.Below(MostOwners));
        ShardNode[] records = [.. Enumerable.Range(0, nodes).Select(node => new ShardNode(IdOf(node), $"n{node}", new NodeEndpoints($"10.0.0.{node + 1}")))];
        Shard[] shards = [.. Enumerable.Range(0, Shards).Select(shard => new Shard(
            shard, IdOf(shard % nodes), default, [.. Enumerable.Range(1, owners - 1).Select(next => IdOf((shard + next) % nodes))], ShardState.Active))];
        _routers = [.. records.Select(record => new ShardRouter(record.Id, placement, mode, records, shards))];
    }

    /// <summary>The map as a node has it.</summary>
    public ShardRouter Of(int node) => _routers[node];

    /// <summary>What the map calls a machine; it keeps that name, whatever becomes of it in the control plane.</summary>
    public static NodeId IdOf(int node) => new(0, (ulong)node + 1);

    /// <summary>The machine of this name.</summary>
    public static int NodeOf(NodeId id) => (int)id.Low - 1;
}
