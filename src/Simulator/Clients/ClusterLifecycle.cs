using Trefoil.Consensus;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>An operator that starts, moves, wipes, drains and removes nodes during faults and client traffic.</summary>
internal sealed class ClusterLifecycle
{
    /// <summary>Nodes start in any order from one seed list, and must form one cluster.</summary>
    public const string Founding = "founding";

    /// <summary>Two nodes join one without seeds, which then loses its disk, once for each further node.</summary>
    public const string Founders = "founders";

    /// <summary>Nodes join a lone one under writes, each without waiting until the last has its copies.</summary>
    public const string Growth = "growth";

    /// <summary>The cluster grows from one node to all and shrinks back, converging at each step.</summary>
    public const string Scaling = "scaling";

    /// <summary>Of four nodes, one after another returns at a new address, loses its disk, or is removed.</summary>
    public const string Operations = "operations";

    /// <summary>A standalone cluster is founded, and then its primaries are killed or replaced.</summary>
    public const string Standalone = "standalone";

    /// <summary>A standalone cluster is founded, and then an operator keeps handing its keys over.</summary>
    public const string Relay = "relay";

    /// <summary>A standalone cluster is founded, and then one machine after another fails.</summary>
    public const string Outages = "outages";

    /// <summary>A standalone cluster whose machines come back with a wrong clock, or with bad files.</summary>
    public const string Sickness = "sickness";

    /// <summary>See <see cref="LargeCluster"/>. Scenario files cannot name it.</summary>
    public const string Large = "large";

    private const int OperatedNodes = 4;
    private const int FoundedNodes = 3;
    private static readonly TimeSpan StepLimit = TimeSpan.FromMinutes(10);

    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly bool _isScaling;
    private readonly bool _isOperated;
    private readonly bool _wipesFounder;
    private readonly bool _grows;
    private readonly bool _isStandalone;
    private readonly bool _hasOutages;
    private readonly bool _isManaged;
    private readonly bool _isSharded;
    private readonly string _shards;
    private readonly int _listed;
    private SimulatedNode? _founder;

    public ClusterLifecycle(Simulation world, string kind)
    {
        var (seed, nodes) = (world.Options.Seed, world.Nodes.Count);
        (_world, _random, _isScaling) = (world, new Prng(seed + (1UL << 45)), kind == Scaling);
        (_isOperated, _hasOutages, HasSickness) = (kind == Operations, kind == Outages, kind == Sickness);
        _isStandalone = kind is Standalone or Relay or Outages or Sickness or Founders or Growth;
        (_wipesFounder, _grows) = (kind == Founders, kind == Growth);
        IsLarge = kind == Large;
        _shards = world.Options.Scenario?.Shards ?? "";
        _isManaged = _shards.Length > 0 || IsLarge || _isScaling || _isOperated || _isStandalone || seed % 3 != 0;
        _isSharded = _shards.Length > 0 || (!_isStandalone && seed % 2 == 0);
        _listed = IsLarge ? 3
            : _isScaling || _wipesFounder || _grows ? 1
            : _random.Chance(0.7) ? nodes : 1 + _random.Below(nodes);
    }

    public bool IsLarge { get; }

    public bool HasSickness { get; }

    /// <summary>One shard has all keys, and the other nodes relay their clients to its primary.</summary>
    public bool IsStandalone => _isManaged && !_isSharded;

    public SimulatedNode? Leader => Present.Where(node => node.Up && node.Control.Raft is { Role: Role.Leader })
        .MaxBy(node => node.Control.Topology.Version);

    private List<SimulatedNode> Present => [.. _world.Nodes.Where(node => node is { Life: > 0, Gone: false })];

    public IReadOnlyList<HostPort> SeedsOf(SimulatedNode node) =>
        [.. (_isOperated ? Present : _world.Nodes.Take(_listed))
            .Where(seed => seed != node && !(_wipesFounder && seed.Host == node.Host)).Select(seed => seed.RespAddress)];

    public ControlConfig ConfigOf(SimulatedNode node) => _world.Plan.Control with
    {
        Bootstrap = !_isManaged || SeedsOf(node).Count == 0,
        HasSeeds = SeedsOf(node).Count > 0,
        FoundingWait = TimeSpan.FromMilliseconds(ControlConfig.DefaultFoundingWaitMs),
        IsManaged = _isManaged,
        IsSharded = _isSharded,
        Shards = _shards,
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
        Action? script = _isScaling ? Scale : _isOperated ? Operate : _wipesFounder ? WipeFounders : _grows ? Grow : null;
        if (script is not null)
        {
            script();
            return;
        }

        var spread = _world.Options.FaultPhase * (_isStandalone || _random.Chance(0.5) ? 0.02 : 0.5);
        foreach (var node in _world.Nodes)
        {
            _world.Queue.At(_random.Between(TimeSpan.Zero, spread), node.Start);
        }

        _world.RunUntil(spread);
        for (var outages = new Outages(_world, _random); _hasOutages && _world.Now < _world.Options.FaultPhase;)
        {
            AwaitLayout();
            Await(_ => outages.Problem);
            outages.RunOne(Leader!);
        }

        for (var machines = new SickMachines(_world, this, _random); HasSickness && _world.Now < _world.Options.FaultPhase;)
        {
            machines.RunOne();
        }

        _world.RunUntil(_world.Now > _world.Options.FaultPhase ? _world.Now : _world.Options.FaultPhase);
        AwaitLayout();
    }

    private void Grow()
    {
        foreach (var node in _world.Nodes)
        {
            node.Start();
            var longest = TimeSpan.FromSeconds(node.Index == 0 || _random.Chance(0.5) ? 10 : 0.5);
            _world.RunUntil(_world.Now + _random.Between(TimeSpan.Zero, longest));
        }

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

    /// <summary>One disk is wiped, so every write with two copies must survive.</summary>
    private void Operate()
    {
        var (wipeAt, moves) = (OperatedNodes + _random.Below(Math.Max(1, _world.Nodes.Count - OperatedNodes)), 0);
        foreach (var next in _world.Nodes)
        {
            if (next.Index >= OperatedNodes)
            {
                Move(Present[_random.Below(Present.Count)], $"10.0.1.{++moves}");
                var leaving = Present[_random.Below(Present.Count)];
                if (next.Index == wipeAt)
                {
                    Wipe(leaving, next);
                }
                else
                {
                    Remove(leaving);
                }
            }

            next.Start();
            AwaitLayout();
        }
    }

    /// <summary>Half of the time, only one member is left to call the founder's address.</summary>
    private void WipeFounders()
    {
        var founder = _world.Nodes[0];
        _world.Nodes.Take(FoundedNodes).ToList().ForEach(node => node.Start());
        AwaitLayout();
        var cluster = founder.Identity.Cluster;
        foreach (var next in _world.Nodes.Skip(FoundedNodes))
        {
            Wipe(founder, next);
            var longest = TimeSpan.FromSeconds(_random.Chance(0.5) ? 1 : 30);
            _world.RunUntil(_world.Now + _random.Between(TimeSpan.Zero, longest));
            Present[_random.Below(Present.Count)].Pause(_world.Now + TimeSpan.FromSeconds(_random.Chance(0.5) ? 4 : 0));
            (founder = next).Start();
            Await(_ => founder.Identity.Cluster.IsNone ? $"n{founder.Index} is in no cluster" : null);
            if (founder.Identity.Cluster != cluster)
            {
                throw new OracleViolation($"n{founder.Index} has founded a second cluster");
            }

            AwaitLayout();
        }
    }

    private void Move(SimulatedNode node, string host)
    {
        node.NextHost = host;
        Await(_ => node.Up ? null : $"n{node.Index} is down");
        _world.Faults.CrashAndRestart(node);
        Await(topology => topology.Find(node.Identity.Node)?.Endpoints.Host == host ? null : $"n{node.Index} is not at {host}");
        _world.Counts.Add(SimulationCounts.Progress.AddressesChanged);
        AwaitLayout();
    }

    /// <summary>Wipes a node. Its successor starts empty at the same address and must replace it unaided.</summary>
    private void Wipe(SimulatedNode node, SimulatedNode successor)
    {
        Await(_ => _world.Faults.Ease > 1 && Present.TrueForAll(each => each.Up) ? null : "the cluster is never quiet");
        AwaitLayout();
        successor.NextHost = node.Host;
        _world.Faults.Lose(node);
        _world.Claims.Oracle.Wiped();
        _world.Points.Oracle.Wiped(node, successor);
        _world.Counts.Add(SimulationCounts.Progress.DisksWiped);
    }

    /// <summary>Drains and removes a node. While scaling with few faults, it may be destroyed first.</summary>
    private void Remove(SimulatedNode node)
    {
        var id = node.Identity.Node;
        if (_isScaling && Present.Count >= 3 && _world.Faults.Ease > 1 && Present.TrueForAll(each => each.Up) && _random.Chance(0.4))
        {
            _world.Faults.Lose(node);
        }

        var drain = new TopologyCommand.SetSetting(default, PlacementSettings.DrainPrefix + id, "true");
        do
        {
            Await(topology => topology.IsDraining(id) ? null : $"n{node.Index} is not draining", drain);
            Await(topology => topology.IsDrained(id) ? null : $"n{node.Index} is not drained");
            _world.Counts.Add(SimulationCounts.Progress.NodesDrained);
            if (_isOperated)
            {
                Await(
                    topology => !topology.IsDraining(id) || HasHandedOver(node) ? null : $"n{node.Index} has not handed over",
                    drain with { Value = Departures.Leaving }, topology => !topology.IsLeaving(id));
            }

            Await(
                topology => topology.IsDraining(id) ? $"n{node.Index} is not removed" : null,
                new TopologyCommand.RemoveNode(default, id, Simulation.WallClockStart),
                topology => topology.IsDrained(id));
        }
        while (Leader!.Control.Topology.Find(id) is not null); // A removed node that restarts joins its seeds again.

        _world.Counts.Add(SimulationCounts.Progress.NodesRemoved);
        if (!node.Gone)
        {
            _world.Faults.Lose(node);
        }
    }

    private bool HasHandedOver(SimulatedNode node) => node.Up && node.Control.Topology.IsLeaving(node.Identity.Node)
        && node.Claims.Comparisons.HasGivenAll && node.Claims.Hints.IsEmpty
        && (!_world.Points.FollowsTopology || node.Points.HandOver.IsDone);

    private static bool LacksCopies(Topology topology, RangeKind kind)
    {
        var wanted = RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas;
        var map = topology.MapOf(kind);
        return map.ShardCount == 0 || map.Ranges.Any(range => range.Serving < Math.Min(topology.Machines.Count, wanted));
    }

    public void AwaitLayout()
    {
        var nodes = Present;
        Await(topology =>
            topology.Machines.Count != nodes.Count || nodes.Exists(node => node.Identity.Cluster != topology.ClusterId)
                ? $"{topology.Machines.Count} of {nodes.Count} nodes are in the cluster"
            : Leader!.Control.Raft!.Configuration is var voters
                && (voters.IsJoint || voters.Incoming.Count < VoterController.TargetCount(nodes.Count))
                ? "the voters are incomplete"
            : (IsLarge || _isOperated || _hasOutages || _grows) && LacksCopies(topology, RangeKind.Assertions)
                ? "claims lack copies"
            : _world.Points.FollowsTopology && LacksCopies(topology, RangeKind.TimeSeries) ? "points lack copies"
            : _isManaged ? PlacementOracle.Problem(topology, ShardsFor(topology))
            : null);
        _world.Counts.Add(SimulationCounts.Progress.Placed);
    }

    private int ShardsFor(Topology topology) =>
        _shards.Length > 0 ? topology.FixedShards() ?? topology.Machines.Count
        : _isSharded ? Math.Max(1, topology.Machines.Count / 3)
        : 1;

    /// <summary>Runs until the leader's topology has no problem, proposing the remedy whenever it is allowed.</summary>
    public void Await(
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
