using Trefoil.Consensus;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Lifecycles;

/// <summary>An operator who only starts, drains and removes nodes while faults and client traffic go on.</summary>
internal sealed class ClusterLifecycle
{
    /// <summary>Nodes start in any order from one seed list, and must form one cluster.</summary>
    public const string Founding = "founding";

    /// <summary>The cluster grows from one node to all and shrinks back, converging at each step.</summary>
    public const string Scaling = "scaling";

    private static readonly TimeSpan StepLimit = TimeSpan.FromMinutes(10);

    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly bool _isScaling;
    private readonly bool _isManaged;
    private readonly bool _isSharded;
    private readonly int _listed;
    private SimulatedNode? _founder;

    public ClusterLifecycle(Simulation world, string kind)
    {
        var (seed, nodes) = (world.Options.Seed, world.Nodes.Count);
        (_world, _random, _isScaling) = (world, new Prng(seed + (1UL << 45)), kind == Scaling);
        (_isManaged, _isSharded) = (_isScaling || seed % 3 != 0, seed % 2 == 0);
        _listed = _isScaling ? 1 : _random.Chance(0.7) ? nodes : 1 + _random.Below(nodes);
    }

    private List<SimulatedNode> Present => [.. _world.Nodes.Where(node => node is { Life: > 0, Gone: false })];

    private SimulatedNode? Leader => Present.Where(node => node.Up && node.Control.Raft is { Role: Role.Leader })
        .MaxBy(node => node.Control.Topology.Version);

    public IReadOnlyList<HostPort> SeedsOf(SimulatedNode node) =>
        [.. _world.Nodes.Take(_listed).Where(seed => seed != node).Select(seed => seed.RespAddress)];

    public ControlConfig ConfigOf(SimulatedNode node) => _world.Plan.Control with
    {
        Bootstrap = !_isManaged || SeedsOf(node).Count == 0,
        IsManaged = _isManaged,
        IsSharded = _isSharded,
    };

    public void Elected(SimulatedNode node)
    {
        if ((_founder ??= node) != node)
        {
            throw new OracleViolation($"n{_founder.Index} and n{node.Index} were both elected to found the cluster");
        }
    }

    public void Run()
    {
        if (_isScaling)
        {
            Scale();
            return;
        }

        var spread = _world.Options.FaultPhase * (_random.Chance(0.5) ? 0.02 : 0.5);
        foreach (var node in _world.Nodes)
        {
            _world.Queue.At(_random.Between(TimeSpan.Zero, spread), node.Start);
        }

        _world.RunUntil(_world.Options.FaultPhase);
        AwaitLayout();
    }

    private void Scale()
    {
        while (Present.Count < _world.Nodes.Count)
        {
            var batch = Present.Count > 0 && _random.Chance(0.3) ? 1 + _random.Below(4) : 1;
            _world.Nodes.Skip(Present.Count).Take(batch).ToList().ForEach(node => node.Start());
            AwaitLayout();
        }

        while (Present.Count > 1)
        {
            Remove(Present[_random.Below(Present.Count)]);
            AwaitLayout();
        }
    }

    /// <summary>Drains a node and removes it. In quiet times it may be destroyed first.</summary>
    private void Remove(SimulatedNode node)
    {
        var id = node.Identity.Node;
        if (Present.Count >= 3 && _world.Faults.Ease > 1 && Present.TrueForAll(each => each.Up) && _random.Chance(0.4))
        {
            _world.Faults.Lose(node);
        }

        var drain = new TopologyCommand.SetSetting(default, PlacementSettings.DrainPrefix + id, "true");
        do
        {
            Await(topology => topology.IsDraining(id) ? null : $"n{node.Index} is not draining", drain);
            Await(topology => topology.IsDrained(id) ? null : $"n{node.Index} is not drained");
            Await(
                topology => topology.IsDraining(id) ? $"n{node.Index} is not removed" : null,
                new TopologyCommand.RemoveNode(default, id, Simulation.WallClockStart),
                topology => topology.IsDrained(id));
        }
        while (Leader!.Control.Topology.Find(id) is not null); // A removed node that restarts joins its seeds again.

        if (!node.Gone)
        {
            _world.Faults.Lose(node);
        }
    }

    private void AwaitLayout()
    {
        var nodes = Present;
        Await(topology =>
            topology.Nodes.Count != nodes.Count || nodes.Exists(node => node.Identity.Cluster != topology.ClusterId)
                ? $"{topology.Nodes.Count} of {nodes.Count} nodes are in the cluster"
            : Leader!.Control.Raft!.Configuration is var voters
                && (voters.IsJoint || voters.Incoming.Count < VoterController.TargetCount(nodes.Count))
                ? "the voters are incomplete"
            : _isManaged ? PlacementOracle.Problem(topology, ShardsFor(topology))
            : null);
        _world.Counts.Add(SimulationCounts.Progress.Placed);
    }

    /// <summary>A new shard needs an empty primary, and the rescue of another shard may have used the last.</summary>
    private int ShardsFor(Topology topology) =>
        _isSharded ? Math.Clamp(topology.Nodes.Count / 3, 1, topology.Shards.Count) : 1;

    /// <summary>Runs until the leader's topology has no problem, proposing the remedy whenever it is allowed.</summary>
    private void Await(
        Func<Topology, string?> problemOf, TopologyCommand? remedy = null, Func<Topology, bool>? isAllowed = null)
    {
        for (var end = _world.Now + StepLimit; ;)
        {
            _world.RunUntil(_world.Now + TimeSpan.FromSeconds(1));
            _world.Workload.CheckAnswers();
            var leader = Leader is { } found && (!_isManaged || found.Control.Topology.IsManaged()) ? found : null;
            if ((leader is null ? "there is no leader" : problemOf(leader.Control.Topology)) is not { } problem)
            {
                return;
            }

            if (_world.Now >= end)
            {
                throw new OracleViolation($"placement does not converge with {Present.Count} nodes: {problem}");
            }

            if (leader is not null && remedy is not null && isAllowed?.Invoke(leader.Control.Topology) != false
                && !_world.Workload.Awaits(node => node == leader))
            {
                _world.Workload.Propose(leader, remedy.GetType().Name, id => remedy with { Request = id });
            }
        }
    }
}
