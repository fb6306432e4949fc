using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Simulator.Nodes;

/// <summary>Who keeps which points, as each node sees it. The seed draws the placement and the mode.</summary>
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
        Mode = (ReplicationMode)random.Below(Enum.GetValues<ReplicationMode>().Length);
    }

    public ShardPlacement Placement { get; }

    protected ReplicationMode Mode { get; }

    protected Simulation World { get; }

    /// <summary>The map as a node has it. It is the same object until it changes.</summary>
    public abstract ShardRouter Of(SimulatedNode node);

    /// <summary>What the map calls a machine.</summary>
    public abstract NodeId IdOf(SimulatedNode node);

    /// <summary>The machine that gets the calls for a peer; null if none does.</summary>
    public abstract SimulatedNode? At(ShardNode peer);

    /// <summary>Whether a node answers the calls of others.</summary>
    public virtual bool AnswersPeers(SimulatedNode node) => true;

    /// <summary>Whether a node takes writes from clients.</summary>
    public virtual bool TakesWrites(SimulatedNode node) => true;

    /// <summary>The index of the machine with this id.</summary>
    public int NodeOf(NodeId id) => World.Nodes.First(node => IdOf(node) == id).Index;
}
