using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Simulator.Clients;

namespace Trefoil.Simulator.Nodes;

/// <summary>Each node's view of shard ownership. The seed determines the placement and the mode.</summary>
internal abstract class PointMap
{
    private const int Shards = 4;
    private const long HourNs = 3_600_000_000_000;

    private static readonly ShardingStrategy[] Strategies =
    [
        new ShardingStrategy.BySeries(), new ShardingStrategy.ByMeasurement(),
        new ShardingStrategy.ByTime(HourNs), new ShardingStrategy.Composite(HourNs),
    ];

    protected PointMap(Simulation world, Prng random)
    {
        World = world;
        Placement = new ShardPlacement(Strategies[random.Below(Strategies.Length)], Shards);
        Mode = world.Options.Scenario is { ChangesSchema: true } or { Lifecycle: ClusterLifecycle.Sickness }
            ? ReplicationMode.Quorum
            : (ReplicationMode)random.Below(Enum.GetValues<ReplicationMode>().Length);
    }

    public ShardPlacement Placement { get; }

    protected ReplicationMode Mode { get; }

    protected Simulation World { get; }

    /// <summary>A node's current map. Returns the same object until the map changes.</summary>
    public abstract ShardRouter Of(SimulatedNode node);

    public abstract NodeId IdOf(SimulatedNode node);

    /// <summary>The machine that gets the calls for a peer; null if none does.</summary>
    public abstract SimulatedNode? At(ShardNode peer);

    public virtual bool AnswersPeers(SimulatedNode node) => true;

    public virtual bool TakesWrites(SimulatedNode node) => true;

    public int NodeOf(NodeId id) => World.Nodes.First(node => IdOf(node) == id).Index;
}
