using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane.Replicas;

/// <summary>Runs a <see cref="ReplicaNode"/>: shows it the topology, gives it inputs and performs its effects.</summary>
/// <remarks>A node's driver and the simulator both run this. One thread at a time may call it, except for the members
/// that say otherwise.</remarks>
internal sealed class ReplicaRound
{
    private readonly IServedKeys _keys;
    private readonly IReplicaPort _port;
    private readonly Place _first;
    private readonly ElectionReports _reports = new();
    private readonly List<ReplicaEffect> _effects = [];
    private ReplicaNode _core;
    private volatile Place _newest;
    private volatile ReplicaStatus _status = new();
    private Place? _seen;
    private ReplicaInput.ShardChanged? _view;
    private ReplicaInput.Settings? _settings;
    private bool _isInRound;

    /// <summary><paramref name="first"/> is the topology that the member knew when it started.</summary>
    public ReplicaRound(ReplicaNode core, Topology first, IServedKeys keys, IReplicaPort port)
    {
        _core = core;
        _keys = keys;
        _port = port;
        _first = new Place(first, core.Self);
        _newest = _first;
    }

    /// <summary>As of the last round. Any thread.</summary>
    public ReplicaStatus Status => _status;

    /// <summary>The newest topology that concerns replication. Any thread.</summary>
    public Topology Topology => _newest.Topology;

    /// <summary>For the simulator's oracles.</summary>
    public ReplicaNode Core => _core;

    /// <summary>When the next round is due if nothing else happens.</summary>
    public TimeSpan WakesAt =>
        _core.WakesAt is var due && due != TimeSpan.MaxValue ? due : _port.Now + ElectionReports.RepeatAfter;

    /// <summary>Takes a topology and this member's id in it. True if a round must follow.</summary>
    /// <remarks>Any thread, in the topologies' order. A round sees only the newest.</remarks>
    public bool Follow(Topology topology, NodeId self)
    {
        var before = _newest;
        if (self == before.Self && AffectsOnlySlots(before.Topology, topology, self))
        {
            return false;
        }

        _newest = new Place(topology, self);
        return true;
    }

    /// <summary>Whether a message from this peer may become an input. Any thread.</summary>
    public bool IsMember(PeerIdentity peer) =>
        Topology is var topology && topology.ClusterId == peer.Cluster && topology.Find(peer.Node) is not null;

    /// <summary>Handles a batch of inputs, which becomes one commit and one acknowledgement.</summary>
    /// <exception cref="IOException">The disk failed: the process must end.</exception>
    public void Run(List<ReplicaInput> batch)
    {
        _isInRound = true;
        if (_seen is null)
        {
            // An epoch that began before this process must never be begun again, so the core learns that one first.
            Show(_first);
        }

        var newest = _newest;
        if (!ReferenceEquals(newest, _seen))
        {
            Show(newest);
        }

        foreach (var input in batch)
        {
            Hand(input);
        }

        Settle(_port.Now);
        _isInRound = false;
    }

    /// <summary>The log has grown. Ships it if that touches neither the disk nor a slot; false if a round must follow.</summary>
    public bool TryShip()
    {
        if (_isInRound)
        {
            return _core.IsFollowing; // A replica's round ends by acknowledging all that it has appended.
        }

        var now = _port.Now;
        var hasOtherWork = !_core.IsSteady || now >= _core.Deadline || !ReferenceEquals(_newest, _seen);
        if (hasOtherWork)
        {
            return false;
        }

        _isInRound = true;
        Settle(now);
        _isInRound = false;
        return true;
    }

    /// <summary>redis-cli moves thousands of slots in a row. Few of them change the minimum of copies.</summary>
    private static bool AffectsOnlySlots(Topology before, Topology after, NodeId self) =>
        before.ClusterId == after.ClusterId
        && ReferenceEquals(before.Shards, after.Shards)
        && ReferenceEquals(before.Nodes, after.Nodes)
        && ReferenceEquals(before.Settings, after.Settings)
        && !after.IsManaged()
        && (after.ShardOf(self) is not { } shard || before.MinCopies(shard) == after.MinCopies(shard));

    private void Show(Place place)
    {
        _seen = place;
        var (topology, self) = place;
        if (self != _core.Self)
        {
            _keys.Depose();
            _core = _core.As(self);
            _settings = null;
            _view = null;
        }

        var settings = ReplicaInput.Settings.Of(topology);
        if (settings != _settings)
        {
            _settings = settings;
            _keys.AckChanged(settings.Ack);
            Hand(settings);
        }

        var shard = ShardView.Of(topology, self);
        var isKnown = _view is { } known && known.Cluster == topology.ClusterId && known.Wanted == topology.WantedMode
            && ShardView.Same(known.Shard, shard);
        if (!isKnown)
        {
            _view = new ReplicaInput.ShardChanged(topology.ClusterId, shard, topology.WantedMode, topology.Version);
            _keys.ShardChanged(shard);
            Hand(_view);
        }
    }

    private void Hand(ReplicaInput input)
    {
        if (_port.Inspect(input) is { } inspected)
        {
            _core.Handle(_port.Now, inspected, _effects);
        }

        PerformAll();
    }

    private void Settle(TimeSpan now)
    {
        _core.Tick(now, _effects);
        PerformAll();
        if (_keys.AwaitsConfirmation)
        {
            Hand(ReplicaInput.HeartbeatAwaited.Instance);
        }

        var status = _status = _core.Status();
        now = _port.Now;
        _keys.Reported(status, now);
        if (_view is { Shard: { } shard } && _reports.Next(now, _view.Cluster, shard, status) is { } report)
        {
            _port.Control(report);
        }
    }

    private void PerformAll()
    {
        _port.Inspect(_effects);
        foreach (var effect in _effects)
        {
            if (!TryPerformOnKeys(effect))
            {
                PerformOnPort(effect);
            }
        }

        _effects.Clear();
    }

    private bool TryPerformOnKeys(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Acked acked:
                _keys.Acked(acked.Lsn);
                return true;
            case ReplicaEffect.Promised { Until: var until }:
                _keys.Promised(until == TimeSpan.MaxValue ? long.MaxValue : _port.TimestampOf(until));
                return true;
            case ReplicaEffect.Partners partners:
                _keys.PartnersChanged(partners.Replicas);
                return true;
            case ReplicaEffect.Serve { On: true } serve:
                _keys.Open(serve.Epoch);
                return true;
            case ReplicaEffect.Serve:
                _keys.Close();
                return true;
            case ReplicaEffect.PauseForHandOver:
                _keys.Pause();
                return true;
            case ReplicaEffect.ResumeAfterHandOver:
                _keys.Open(_view!.Shard!.Epoch);
                return true;
            case ReplicaEffect.Drained:
                _keys.Drain();
                return true;
            case ReplicaEffect.Deposed:
                _keys.Depose();
                return true;
            default:
                return false;
        }
    }

    private void PerformOnPort(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Send send when MemberRoute.In(_seen!.Topology, _core.Self, send.To) is { } route:
                _port.Send(route, send.Message);
                break;
            case ReplicaEffect.Unpromised:
                _port.Control(new ControlInput.RenewLease());
                break;
            case ReplicaEffect.Missed missed:
                _port.Control(new ControlInput.PrimaryMissed(_view!.Cluster, missed.Epoch));
                break;
            case ReplicaEffect.Propose change:
                ProposeSet(_view!.Shard!.Id, change);
                break;
            case ReplicaEffect.ProposeHandOver handOver:
                ProposeElection(_view!.Shard!.Id, handOver);
                break;
            case ReplicaEffect.HandOverDone done:
                _port.HandedOver(done.Token, done.Error);
                break;
            case ReplicaEffect.Dropped dropped:
                _port.Note(ReplicaEvent.Dropped, $"{dropped.Records} records that the primary does not have");
                break;
            case ReplicaEffect.Note note:
                _port.Note(note.Event, note.Detail);
                break;
            case ReplicaEffect.Fatal fatal:
                _port.Fatal(fatal.Reason);
                break;
        }
    }

    private void ProposeSet(NodeId shard, ReplicaEffect.Propose change) => Propose(
        change.Token, id => new TopologyCommand.ChangeReplicaSet(id, shard, change.ConfigVersion, change.Set, change.Mode));

    private void ProposeElection(NodeId shard, ReplicaEffect.ProposeHandOver handOver) => Propose(
        handOver.Token, id => new TopologyCommand.BeginElection(id, shard, handOver.Epoch, handOver.To, IsForced: false));

    /// <summary>The core hears only of a definite refusal. It learns any other outcome from the topology.</summary>
    private void Propose(ulong token, Func<RequestId, TopologyCommand> build) => _port.Propose(
        build,
        result => result is CommandResult.Refused { Error: not Refusals.OutcomeUnknown } refused
            ? new ReplicaInput.ProposalRefused(token, refused.Error)
            : null);

    private sealed record Place(Topology Topology, NodeId Self);
}
