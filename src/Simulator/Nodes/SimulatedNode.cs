using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Clients;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>One machine: a disk that outlives its processes, and a process running the production cores.</summary>
/// <remarks>Wired as in <c>ControlDriver</c>, <c>SwimDriver</c> and <c>NodeHost</c>, with the world in place of threads
/// and sockets.</remarks>
internal sealed partial class SimulatedNode
{
    public const int RespPort = 7000;
    private const int SwimPort = 7003;
    private const int ControlPort = 7002;

    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly MemoryDisk _disk = new();
    private readonly List<ControlEffect> _effects = [];
    private readonly List<SwimEffect> _swimEffects = [];
    private ControlNode? _control;
    private ControlStore? _store;
    private ControlRound? _round;
    private Swim? _swim;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;
    private TimeSpan _pausedUntil;
    private (Topology Topology, uint Life, TimeSpan Until)? _heldMap;
    private bool _controlDue;
    private int? _crashIn;

    public SimulatedNode(Simulation world, int index, Prng random)
    {
        _world = world;
        _random = random;
        Index = index;
        Host = $"10.0.0.{index + 1}";
        var isLarge = world.Options.Scenario?.Lifecycle == Clients.ClusterLifecycle.Large;
        Zone = random.Chance(0.5) || isLarge ? $"zone-{index % 3}" : "";
        Clock = new SimulatedClock(() => world.Now, world.Plan, new Prng(world.Options.Seed + (ulong)index));
        TimeCheck = new SimulatedTimeCheck(this, world);
        Hang = new DiskHang(this, world);
        Space = new DiskSpace(this, world);
        Members = new SimulatedMembers(this, random);
        Claims = new SimulatedClaims(this, world);
        Points = new SimulatedPoints(this, world);
    }

    public int Index { get; }

    public string Host { get; private set; }

    public string Zone { get; }

    /// <summary>The host of the next process; null keeps the current one.</summary>
    public string? NextHost { get; set; }

    public HostPort ControlAddress => new(Host, ControlPort);

    public HostPort RespAddress => new(Host, RespPort);

    /// <summary>Its seed discovery; null unless the run has a lifecycle.</summary>
    public SimulatedSeeds? Discovery { get; private set; }

    public SimulatedClock Clock { get; }

    /// <summary>Started only where machines come back sick. Elsewhere protocols must cope with any clock.</summary>
    public SimulatedTimeCheck TimeCheck { get; }

    /// <summary>Holds the identity, the topology and the Raft log.</summary>
    public MemoryDisk ControlDisk => _disk;

    public Simulation World => _world;

    /// <summary>The process number. Events meant for an earlier process never reach a later one.</summary>
    public uint Life { get; private set; }

    public bool Up { get; private set; }

    /// <summary>True if the machine is permanently lost.</summary>
    public bool Gone { get; set; }

    /// <summary>Its key members; started only in runs with shards.</summary>
    public SimulatedMembers Members { get; }

    /// <summary>The key-value engine of its own member, as are the next two and the connections.</summary>
    public SimulatedKeys Keys => Members.Own.Keys;

    public SimulatedReplica Replica => Members.Own.Replica;

    public SimulatedMigrations Migrations => Members.Own.Migrations;

    /// <summary>The assertion store; started only in runs with ranges.</summary>
    public SimulatedClaims Claims { get; }

    /// <summary>The time-series store; started only in runs with points.</summary>
    public SimulatedPoints Points { get; }

    /// <summary>The kinds of range whose owners in the topology really hold data.</summary>
    public IReadOnlyList<RangeKind> FencedKinds => !_world.Sabotage.FencesDrops ? []
        : _world.Points.FollowsTopology ? [RangeKind.Assertions, RangeKind.TimeSeries]
        : [RangeKind.Assertions];

    /// <summary>The topology that claims and points go by.</summary>
    public Topology OwnerTopology =>
        _heldMap is var (held, life, until) && life == Life && _world.Now < until && !_world.IsHealing
            ? held
            : Control.Topology;

    public DiskHang Hang { get; }

    public DiskSpace Space { get; }

    public NodeConnections Connections => Members.Own.Connections;

    public bool IsPaused => _world.Now < _pausedUntil;

    public ControlNode Control => _control ?? throw new InvalidOperationException("The node was never started.");

    public Swim Swim => _swim ?? throw new InvalidOperationException("The node was never started.");

    /// <summary>The identity that a restart would find on disk, given the effects performed so far.</summary>
    public Identity Identity { get; private set; } = new(NodeId.None, 0, "", ClusterId.None, 0, null);

    /// <summary>Starts a process on the disk's contents. Retries later if the disk makes the start fail.</summary>
    public void Start()
    {
        Life++;
        var life = Life;
        try
        {
            Run();
            IsDamaged = false;
        }
        catch (DamageFound found)
        {
            _world.Note("disk", Index, -1, 2, found.Message);
            _world.Counts.Add(SimulationCounts.Progress.FlipsFound);
            _world.Faults.Lose(this);
        }
        catch (IOException failure)
        {
            if (life == Life)
            {
                _world.Note("disk", Index, -1, 1, $"cannot start: {failure.Message}");
                _world.Counts.Add(SimulationCounts.Fault.FailedStart);
                _world.Faults.CrashAndRestart(this);
            }
        }
    }

    private void Run()
    {
        var opened = ControlStore.Open(_world.Sabotage.Disk(this, Space.Limit(_disk)), Simulation.ClusterName, _random.Fork());
        if (opened is not ControlOpenResult.Opened(var store, var restore))
        {
            throw Refused(((ControlOpenResult.Refused)opened).Refusal);
        }

        _store = store;
        restore = _world.Sabotage.Restored(this, restore);
        Identity = restore.Identity;
        Host = NextHost ?? Host;
        var endpoints = new NodeEndpoints(Host, RespPort: RespPort, RpcPort: ControlPort, SwimPort: SwimPort);
        var address = new HostPort(Host, SwimPort);
        var lifecycle = _world.Lifecycle;
        var config = (lifecycle?.ConfigOf(this) ?? _world.Plan.Control) with { FencedKinds = FencedKinds };
        Discovery = lifecycle is null ? null : new SimulatedSeeds(this, _disk, lifecycle.SeedsOf(this), _random.Fork());
        _control = new ControlNode(config, restore, endpoints, Zone, _random.Fork(), Clock.Now);
        _swim = new Swim(
            lifecycle is { IsLarge: true } ? SwimConfig.Lan : SwimConfig.Local, Identity.Node, address,
            Simulation.ClusterName, Identity.Cluster, Identity.BootEpoch, _random.Fork());
        _round = new ControlRound(_control, store, ControlAddress, this);
        _round.Start();
        Up = true;
        _crashIn = null;
        _pausedUntil = TimeSpan.Zero;
        _effects.Clear();
        _world.Note("start", Index, -1, Identity.BootEpoch, new ControlEffect.SaveIdentity(Identity));
        _world.Oracles.Started(this, restore);
        _controlDue = true;
        if (_world.Options.Shards)
        {
            Members.Start();
        }

        if (lifecycle is { HasSickness: true })
        {
            TimeCheck.Start();
        }

        if (config.Shards.Length > 0)
        {
            var ordinals = Enumerable.Range(1, KeyMembers.MaxPerMachine - 1);
            Later(new ControlInput.CanHost([.. ordinals.Select(ordinal => KeyMembers.DefaultPort(RespPort, ordinal))]));
        }

        if (_world.Options.Ranges)
        {
            Claims.Start();
            Later(new ControlInput.KeepsRanges(RangeKind.Assertions, RangeOperators.Keeps(this)));
        }

        if (_world.Options.Points)
        {
            Points.Start();
        }

        if (_world.Options.TimeSeries)
        {
            Later(new ControlInput.KeepsRanges(RangeKind.TimeSeries, RangeOperators.Keeps(this)));
        }

        Wake(_world.Now);
    }

    /// <summary>Ends the process. <paramref name="mode"/> decides which unsynced data survives.</summary>
    public void Crash(CrashMode mode)
    {
        _world.Note("crash", Index, -1, (ulong)mode, mode.ToString());
        CheckSyncs();
        var wasCopying = _world.Options.Shards && Members.Running.Any(member => member.Replica.IsCopying);
        _world.Counts.Add(SimulationCounts.Fault.CrashInCopy, wasCopying ? 1 : 0);
        Up = false;
        Life++;
        _wakeAt = TimeSpan.MaxValue;
        Hang.Clear();
        _store?.Dispose();
        _disk.Crash(_random, mode);
        foreach (var member in Members.All)
        {
            member.Keys.Crash(mode);
        }

        Claims.Crash(mode);
        Points.Crash(mode);
        _world.Oracles.Crashed(this);
        foreach (var peer in _world.Nodes.Where(peer => peer != this))
        {
            _world.Network.Send(_world.Now, Index, peer.Index, () => peer.RefusedBy(this, isRefused: !Up));
        }
    }

    /// <summary>A connection from the peer has closed, and this node has dialed it again.</summary>
    public void RefusedBy(SimulatedNode peer, bool isRefused = true)
    {
        if (isRefused && Up)
        {
            Post(new ControlInput.Unreachable(peer.ControlAddress));
            foreach (var member in _world.Options.Shards ? Members.Running : [])
            {
                foreach (var other in peer.Members.All)
                {
                    member.Replica.Post(new ReplicaInput.Unreachable(other.Id));
                }
            }
        }
    }

    /// <summary>Crashes after this many more effects, of any kind.</summary>
    public void CrashAfter(int effects) => _crashIn = effects;

    /// <summary>Pauses the process until the given time. Inputs queue up meanwhile.</summary>
    public void Pause(TimeSpan until) => _pausedUntil = until;

    /// <summary>Keeps <see cref="OwnerTopology"/> as it is.</summary>
    public void HoldMap(TimeSpan until) => _heldMap = (OwnerTopology, Life, until);

    /// <summary>Queues an input for the control core's next round.</summary>
    public void Post(ControlInput input)
    {
        if (!Up || PostponedWhilePaused(() => Post(input)) || Hang.Holds(input))
        {
            return;
        }

        _world.Oracles.Elections.Reaches(this, input);
        if (_world.Sabotage.Told(this, input) is { } told)
        {
            _world.Oracles.Told(this, told);
            _control!.Handle(Clock.Now, told, _effects);
            _world.Oracles.Handled(this, _effects);
        }

        _controlDue = true;
        Wake(_world.Now + _random.Between(TimeSpan.Zero, TimeSpan.FromMicroseconds(300)));
    }

    public void Post(SwimInput input)
    {
        if (!Up || PostponedWhilePaused(() => Post(input)))
        {
            return;
        }

        if (_world.Sabotage.Told(this, input) is { } told)
        {
            _swim!.Handle(Clock.Now, told);
        }

        Wake(_world.Now);
    }

    /// <summary>True if the process is paused. The action then runs when it resumes, unless it ends first.</summary>
    public bool PostponedWhilePaused(Action retry)
    {
        if (_world.Now >= _pausedUntil)
        {
            return false;
        }

        var life = Life;
        _world.Queue.At(_pausedUntil, () =>
        {
            if (life == Life)
            {
                retry();
            }
        });
        return true;
    }

    private void Wake(TimeSpan at)
    {
        at = at > _world.Now ? at : _world.Now;
        if (at >= _wakeAt)
        {
            return;
        }

        _wakeAt = at;
        var life = Life;
        _world.Queue.At(at, () =>
        {
            if (life == Life && _wakeAt == at)
            {
                _wakeAt = TimeSpan.MaxValue;
                Round();
            }
        });
    }

    /// <summary>One iteration of both drivers' loops.</summary>
    private void Round()
    {
        if (_world.Now < _pausedUntil)
        {
            Wake(_pausedUntil);
            return;
        }

        if (!RunControl())
        {
            return;
        }

        if (_swim!.Deadline <= Clock.Now)
        {
            _swim.Tick(Clock.Now, _swimEffects);
            _world.Sabotage.Wanted(this, _swimEffects);
            _world.Oracles.Members.Ticked(this);
            PerformSwim();
        }

        var control = Hang.BlocksControl ? _world.Now + Hang.Left : Clock.WorldAt(_control!.Deadline);
        Wake(Clock.WorldAt(_swim.Deadline) is var swim && swim < control ? swim : control);
    }

    /// <summary>Returns false if the process ended meanwhile.</summary>
    private bool RunControl()
    {
        (ControlEffect[] Effects, ControlInput[] Inputs) due;
        if (Hang is { BlocksControl: true, IsOn: false })
        {
            due = Hang.Unblock();
        }
        else if (!Hang.BlocksControl && (_controlDue || _control!.Deadline <= Clock.Now))
        {
            _controlDue = false;
            _control!.Tick(Clock.Now, _effects);
            _world.Sabotage.Wanted(this, _effects);
            _world.Oracles.Ticked(this, _effects);
            due = ([.. _effects], []);
            _effects.Clear();
        }
        else
        {
            return true;
        }

        if (!Perform(due.Effects))
        {
            return false;
        }

        if (!Hang.BlocksControl)
        {
            _world.Oracles.Stepped(this);
        }

        Array.ForEach(due.Inputs, Post);
        return true;
    }
}
