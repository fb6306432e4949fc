using Trefoil.ControlPlane;
using Trefoil.KeyValue.Replication;
using Trefoil.Migration;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>The replica core over the engine's WAL and gate, wired as in ReplicaDriver and ShardReplication.</summary>
internal sealed class SimulatedReplica(SimulatedMember member, Simulation world, Prng random)
{
    /// <summary>First proposal token; above the workload tokens.</summary>
    public const ulong FirstToken = 1UL << 60;

    private static readonly TimeSpan TellAgain = TimeSpan.FromMilliseconds(500);

    private readonly SimulatedNode _node = member.Node;
    private readonly List<ReplicaEffect> _effects = [];
    private readonly Dictionary<ulong, ulong> _proposals = [];
    private ReplicaNode? _core;
    private ReplicaInput.ShardChanged? _view;
    private ReplicaInput.Settings? _settings;
    private (ulong Epoch, LogPosition Position, TimeSpan At) _told;
    private ulong _lastToken = FirstToken + member.FirstToken;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;
    private bool _ticking;
    private ulong _toldServing;
    private (ulong, ulong) _toldHeld;

    public ReplicaNode Core => _core ?? throw new InvalidOperationException("The node was never started.");

    /// <summary>True if the gate is open and the lease is valid now.</summary>
    public bool Answers => member.Keys.Answers;

    /// <summary>The node's shard according to its own topology; null until it is in one.</summary>
    public ShardRecord? Shard => Topology.ShardOf(member.Id);

    public ClusterId Cluster => Topology.ClusterId;

    /// <summary>The topology that decides slot ownership on this node.</summary>
    public Topology Topology { get; private set; } = Topology.Empty;

    private ServingGate Gate => member.Keys.Server.Gate;

    public void Start(Topology first)
    {
        (_toldServing, _toldHeld) = (0, default);
        (_view, _told, _wakeAt, _ticking) = (null, default, TimeSpan.MaxValue, false);
        _effects.Clear();
        _proposals.Clear();
        _core = Create();
        Show(first);
    }

    /// <summary>Applies a topology. In an election, the gate closes before the log position is reported.</summary>
    public void Show(Topology topology)
    {
        Topology = topology;
        var self = member.Id;
        if (self != _core!.Self)
        {
            Gate.Depose();
            (_core, _view) = (_core.As(self), null);
        }

        // // As in ShardReplication: the settings may change without any change to the shard.
        if (ReplicaInput.Settings.Of(topology) is var settings && (_view is null || settings != _settings))
        {
            member.Keys.Replica.SyncsAtOnce = settings.Ack == AckKind.Durable;
            Post(_settings = settings);
        }

        var view = ShardView.Of(topology, self);
        var changed = new ReplicaInput.ShardChanged(topology.ClusterId, view, topology.WantedMode, topology.Version);
        if (_view is { } before && before.Cluster == changed.Cluster && before.Wanted == changed.Wanted && ShardView.Same(before.Shard, view))
        {
            return;
        }

        _view = changed;
        member.Keys.Replica.HasPeers = view is { Members.Count: > 1 };
        Post(changed);
    }

    public void Lease(ControlEffect.Lease lease)
    {
        Gate.PromisedByLeader(lease.Promised.Ticks);
        Gate.Lease(lease.Until.Ticks);
        if (_node.Clock.Now < lease.Until && Core.Status().NeedsLease(lease.Epoch))
        {
            Post(new ReplicaInput.Leased(lease.Epoch));
        }
    }

    public void Post(ReplicaInput input)
    {
        if (!member.Up || _node.PostponedWhilePaused(() => Post(input)))
        {
            return;
        }

        if (!member.Keys.Guarded(() =>
        {
            if (world.Sabotage.Told(_node, input) is { } told)
            {
                _core!.Handle(_node.Clock.Now, told, _effects);
            }

            Perform();
        }))
        {
            return;
        }

        if (!_ticking)
        {
            _ticking = true;
            Wake(random.Between(TimeSpan.Zero, TimeSpan.FromMicroseconds(300)));
        }
    }

    /// <summary>Handles a proposal's result. Only a definite refusal is passed on.</summary>
    public void Answered(ControlEffect.Answer answer)
    {
        if (_proposals.Remove(answer.Token, out var token) && answer.Result is CommandResult.Refused { Error: not Refusals.OutcomeUnknown } refused)
        {
            Post(new ReplicaInput.ProposalRefused(token, refused.Error));
        }
    }

    private ReplicaNode Create()
    {
        var log = world.Sabotage.Log(_node, world.Oracles.Shards.Watch(member, member.Keys.Replica));
        var config = world.Plan.Replication.ForNode(_node.Identity.BootEpoch) with
        {
            NearRoundTrip = TimeSpan.FromMilliseconds(4), // about half of the simulated links
            FirstNumber = member.FirstNumber,
        };
        return new ReplicaNode(member.Id, config, log, _node.Clock.Now);
    }

    private void Wake(TimeSpan delay)
    {
        var life = member.Life;
        world.Queue.At(world.Now + delay, () =>
        {
            if (life == member.Life && member.Up)
            {
                Tick();
            }
        });
    }

    private void Tick()
    {
        if (_node.PostponedWhilePaused(Tick))
        {
            return;
        }

        _ticking = false;
        if (!member.Keys.Guarded(() =>
        {
            _core!.Tick(_node.Clock.Now, _effects);
            Perform();
        }))
        {
            return;
        }

        var status = _core!.Status();
        TellMigrations(status);
        member.Keys.Server.Replication.Publish(status, _node.Clock.Now);
        TellPosition(status);
        var deadline = _node.Clock.WorldAt(_core.WakesAt);
        if (deadline != TimeSpan.MaxValue && (deadline < _wakeAt || _wakeAt <= world.Now))
        {
            _wakeAt = deadline;
            Wake(deadline > world.Now ? deadline - world.Now : TimeSpan.FromMicroseconds(100));
        }
    }

    private void TellPosition(ReplicaStatus status)
    {
        var now = _node.Clock.Now;
        if (_view is { Shard: { IsElecting: false } led } && led.Primary == member.Id && status.Declines(led.Epoch))
        {
            if (_told.Epoch != led.Epoch || now - _told.At >= TellAgain)
            {
                _told = (led.Epoch, default, now);
                member.Post(new ControlInput.EpochDeclined(_view.Cluster, led.Epoch));
            }

            return;
        }

        if (_view is not { Shard: { IsElecting: true } shard } || !status.Fenced)
        {
            return;
        }

        var position = new LogPosition(status.LastEpoch, status.LastLsn, status.Consistent) { IsIncomplete = status.IsIncomplete };
        if (_told.Epoch != shard.Epoch || _told.Position != position || now - _told.At >= TellAgain)
        {
            _told = (shard.Epoch, position, now);
            member.Post(new ControlInput.LogFenced(_view.Cluster, shard.Epoch, position));
        }
    }

    private void Perform()
    {
        world.Sabotage.Wanted(_node, _effects);
        for (var i = 0; i < _effects.Count; i++)
        {
            Perform(_effects[i]);
        }

        _effects.Clear();
    }

    /// <summary>As in the driver, a handover suspends migrations: records logged during it may be lost.</summary>
    private void TellMigrations(ReplicaStatus status)
    {
        var serving = status is { Serving: true, Paused: false } ? status.Epoch : 0;
        if (_toldServing != serving)
        {
            _toldServing = serving;
            Later(() => member.Migrations.Post(new MigrationInput.Serving(serving)));
        }

        var held = (status.Epoch, status.HeldLsn);
        if (_toldHeld != held)
        {
            _toldHeld = held;
            Later(() => member.Migrations.Post(new MigrationInput.Held(held.Epoch, held.HeldLsn)));
        }
    }

    /// <summary>Notifies another core in a separate event, as through its inbox.</summary>
    private void Later(Action action)
    {
        var life = member.Life;
        world.Queue.At(world.Now, () =>
        {
            if (life == member.Life && member.Up)
            {
                action();
            }
        });
    }

    private void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Send send:
                Send(send);
                break;
            case ReplicaEffect.Acked acked:
                world.Oracles.Shards.Acknowledged(member, _core!.Status().Epoch, acked.Lsn);
                member.Keys.Replica.Acked(acked.Lsn);
                break;
            case ReplicaEffect.Promised promised:
                Gate.PromisedByReplicas(promised.Until.Ticks);
                world.Oracles.Leases.CheckPromised(member);
                break;
            case ReplicaEffect.Unpromised:
                Later(() => member.Post(new ControlInput.RenewLease()));
                break;
            case ReplicaEffect.Missed missed:
                var report = new ControlInput.PrimaryMissed(_view!.Cluster, missed.Epoch);
                Later(() => member.Post(report));
                break;
            case ReplicaEffect.Drained:
                Gate.Drain();
                break;
            case ReplicaEffect.Serve { On: true } serve:
                world.Counts.Add(SimulationCounts.Progress.Served);
                Gate.Open(serve.Epoch);
                break;
            case ReplicaEffect.Serve:
                Gate.Close();
                break;
            case ReplicaEffect.Deposed:
                Gate.Depose();
                break;
            case ReplicaEffect.PauseForHandOver:
                member.Keys.Replica.Pause();
                break;
            case ReplicaEffect.ResumeAfterHandOver:
                Gate.Open(_view!.Shard!.Epoch);
                break;
            case ReplicaEffect.Propose propose:
                var id = _view!.Shard!.Id;
                Propose(propose.Token, request => new TopologyCommand.ChangeReplicaSet(request, id, propose.ConfigVersion, propose.Set, propose.Mode));
                break;
            case ReplicaEffect.ProposeHandOver over:
                id = _view!.Shard!.Id;
                Propose(over.Token, request => new TopologyCommand.BeginElection(request, id, over.Epoch, over.To, IsForced: false));
                break;
            case ReplicaEffect.HandOverDone done:
                world.Counts.Add(SimulationCounts.Progress.HandedOver, done.Error is null ? 1 : 0);
                member.Keys.Cluster.Answered(done.Token, done.Error is { } error ? new CommandResult.Refused("ERR " + error) : CommandResult.Ok);
                break;
            case ReplicaEffect.Dropped:
                world.Counts.Add(SimulationCounts.Progress.Dropped);
                break;
            case ReplicaEffect.Fatal fatal:
                throw new OracleViolation($"n{_node.Index} cannot follow: {fatal.Reason}");
            case ReplicaEffect.Note note:
                world.Note("replica", member.Index, -1, (ulong)note.Event, $"{note.Event}: {note.Detail}");
                break;
        }
    }

    private void Propose(ulong token, Func<RequestId, TopologyCommand> build)
    {
        var own = ++_lastToken;
        _proposals[own] = token;
        Later(() => member.Post(new ControlInput.Propose(own, build)));
    }

    private void Send(ReplicaEffect.Send send)
    {
        if (MemberDirectory.RouteTo(Topology, send.To) is not var (address, hosted)
            || world.NodeAt(address.Host) is not { } to)
        {
            return;
        }

        if (send.Message is ReplicaMessage.Ack ack)
        {
            world.Oracles.Shards.Said(member, world.Plan.AckDurable ? ack.DurableLsn : ack.ReceivedLsn);
        }

        var writer = new ByteWriter();
        ReplicaCodec.Write(writer, send.Message);
        var (life, cluster, self) = (member.Life, Cluster, member.Id);
        world.Network.Send(world.Now, _node.Index, to.Index, writer.ToArray(), bytes =>
        {
            if (to.Members.Find(hosted) is { Up: true, Replica: var replica } && replica.Cluster == cluster
                && replica.Topology.Find(self) is not null)
            {
                replica.Post(new ReplicaInput.Peer(self, ReplicaCodec.Read(bytes) ?? throw new OracleViolation($"unreadable: {send.Message}")));
            }
            else if (!to.Up && life == member.Life)
            {
                Post(new ReplicaInput.Unreachable(send.To));
            }
        }, channel: Channel.Bulk);
    }
}
