using Trefoil.ControlPlane;
using Trefoil.Drivers.Peers;
using Trefoil.Hosting.Threads;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Wire.Peer;

namespace Trefoil.Drivers.Replicas;

/// <summary>The owner of a <see cref="ReplicaNode"/>: one bounded inbox, the newest topology, rounds, effects performed in order.</summary>
/// <remarks>
/// A round runs under one lock, on the thread that has the input: a connection's reader for messages, and the writer of
/// the log for new records. Waking another thread costs more than most rounds. The driver's own thread takes timers,
/// the inbox, and rounds that a writer must not wait for.
/// </remarks>
public sealed class ReplicaDriver : IDisposable
{
    /// <summary>Messages that may wait; more are dropped, and said again by their senders. With 256 KiB in each this bounds what a peer can pile up.</summary>
    private const int MaxInbox = 1024;

    private static readonly TimeSpan TellAgain = TimeSpan.FromMilliseconds(500);

    private readonly string _clusterName;
    private readonly HostPort _self;
    private readonly PeerTransport _transport;
    private readonly ReplicaCallbacks _callbacks;
    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly Thread _thread;
    private readonly Inbox<ReplicaInput> _inbox = new(MaxInbox);
    private readonly Lock _lock = new();
    private readonly Lock _round = new();
    private readonly List<ReplicaInput> _received = [];
    private readonly Dictionary<ulong, TaskCompletionSource<string?>> _asking = [];
    private readonly List<ReplicaEffect> _effects = [];
    private ReplicaNode _node;
    private volatile Place _place;
    private readonly Topology _first;
    private Topology? _seen;
    private ReplicaInput.ShardChanged? _view;
    private ReplicaInput.Settings? _settings;
    private (ulong Epoch, LogPosition Position, TimeSpan At) _told;
    private ulong _nextToken;
    private TimeSpan _wakesAt;
    private bool _running;
    private volatile ReplicaStatus _status = new();

    /// <summary>Builds the driver; <see cref="Start"/> lets it run.</summary>
    /// <param name="node">The core, made at time zero; it and its log are touched by this driver only.</param>
    /// <param name="transport">Sends; its <see cref="PeerTransport.ReplicaReceived"/> must call <see cref="Take"/>.</param>
    /// <param name="clusterName">For the envelope.</param>
    /// <param name="self">Where peers reach this node.</param>
    /// <param name="first">The topology that the node knew when it started: an epoch that began before then is never begun again.</param>
    /// <param name="callbacks">Where everything else goes.</param>
    /// <param name="time">The monotonic clock.</param>
    public ReplicaDriver(
        ReplicaNode node, PeerTransport transport, string clusterName, HostPort self, Topology first, ReplicaCallbacks callbacks, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(time);
        (_node, _transport, _clusterName, _self, _callbacks, _time) = (node, transport, clusterName, self, callbacks, time);
        (_first, _place) = (first, new Place(first, node.Self));
        _start = time.GetTimestamp();
        _thread = new Thread(Run) { IsBackground = true, Name = "replica", Priority = ThreadPriority.AboveNormal };
    }

    /// <summary>Where this node stands, as of the last round.</summary>
    public ReplicaStatus Status => _status;

    /// <summary>The driver's clock: what the times in <see cref="Status"/> are counted by.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Starts the loop.</summary>
    public void Start() => _thread.Start();

    /// <summary>This is the topology now, and this node's id in it. From any thread; only the newest is looked at.</summary>
    public void Follow(Topology topology, NodeId self)
    {
        _place = new Place(topology, self);
        _inbox.Ring();
    }

    /// <summary>The log has grown, or more of it is durable. From any thread, which never waits here.</summary>
    public void LogGrew()
    {
        if (_round.IsHeldByCurrentThread ? !_node.IsFollowing : !TryShip())
        {
            _inbox.Ring();
        }
    }

    /// <summary>A transport thread: a peer said something. Dropped when too much waits, and unless it is a member of our cluster.</summary>
    public void Take(PeerIdentity from, ReplicaMessage message)
    {
        if (IsMember(from))
        {
            Post(new ReplicaInput.Peer(from.Node, message));
        }
    }

    /// <summary>As <see cref="Take"/>, but handles the messages before it returns, as one round, and keeps none.</summary>
    internal void Handle(List<(PeerIdentity From, ReplicaMessage Message)> messages)
    {
        lock (_round)
        {
            foreach (var (from, message) in messages)
            {
                if (IsMember(from))
                {
                    _received.Add(new ReplicaInput.Peer(from.Node, message));
                }
            }

            if (_running && _received.Count > 0)
            {
                RunRound(_received);
                if (_node.WakesAt < _wakesAt)
                {
                    _inbox.Ring();
                }
            }

            _received.Clear();
        }
    }

    /// <summary>Hands over an input from any thread; false, and the input dropped, when the inbox is full.</summary>
    public bool Post(ReplicaInput input) => _inbox.Post(input, mayDrop: input is ReplicaInput.Peer);

    /// <summary>A connection to this address failed.</summary>
    public void ReportUnreachable(HostPort address)
    {
        var topology = _place.Topology;
        foreach (var node in topology.Nodes)
        {
            if (MemberDirectory.RouteTo(topology, node.Id)?.Address == address)
            {
                Post(new ReplicaInput.Unreachable(node.Id));
            }
        }
    }

    /// <summary>CLUSTER FAILOVER: null once the topology shows <paramref name="to"/> as primary, else why not.</summary>
    public Task<string?> HandOver(NodeId to)
    {
        var answer = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ulong token;
        lock (_lock)
        {
            token = ++_nextToken;
            _asking.Add(token, answer);
        }

        if (!Post(new ReplicaInput.HandOverAsked(token, to)))
        {
            Answer(token, "ERR The node is shutting down");
        }

        return answer.Task;
    }

    /// <summary>Stops the loop and waits for it.</summary>
    public void Dispose()
    {
        _inbox.Stop();
        if (_thread.IsAlive)
        {
            _thread.Join(TimeSpan.FromSeconds(5));
        }

        foreach (var token in _asking.Keys.ToArray())
        {
            Answer(token, "ERR The node is shutting down");
        }
    }

    private bool IsMember(PeerIdentity peer) =>
        _place.Topology is var topology && topology.ClusterId == peer.Cluster && topology.Find(peer.Node) is not null;

    private void Run()
    {
        var batch = new List<ReplicaInput>();
        var patience = TimeSpan.Zero;
        while (_inbox.Take(batch, patience))
        {
            lock (_round)
            {
                _running |= _seen is null;
                if (!_running)
                {
                    break;
                }

                RunRound(batch);
                _wakesAt = _node.WakesAt;
                patience = _wakesAt == TimeSpan.MaxValue ? TellAgain : _wakesAt - Now;
            }
        }

        lock (_round)
        {
            _running = false;
        }
    }

    /// <summary>Runs a round on the caller's thread, if that only ships and acknowledges.</summary>
    private bool TryShip()
    {
        if (!_round.TryEnter())
        {
            return false;
        }

        try
        {
            var (now, (topology, self)) = (Now, _place);
            if (!_running || !_node.IsSteady || now >= _node.Deadline || IsNews(topology, self))
            {
                return false;
            }

            Settle(now);
            return true;
        }
        finally
        {
            _round.Exit();
        }
    }

    private void RunRound(List<ReplicaInput> batch)
    {
        try
        {
            if (_seen is null)
            {
                // Whatever has been agreed on since the start comes second: the core must know what it was before.
                LookAt(_first, _node.Self);
            }

            var (topology, self) = _place;
            if (IsNews(topology, self))
            {
                LookAt(topology, self);
            }

            foreach (var input in batch)
            {
                _node.Handle(Now, input, _effects);
                Perform();
            }

            Settle(Now);
        }
        catch (IOException failure)
        {
            _running = false;
            _callbacks.Fatal(failure.Message);
        }
    }

    private bool IsNews(Topology topology, NodeId self) => !ReferenceEquals(topology, _seen) || self != _node.Self;

    private void Settle(TimeSpan now)
    {
        _node.Tick(now, _effects);
        Perform();
        _status = _node.Status();
        _callbacks.Reported(_status, Now);
        TellPosition();
    }

    /// <summary>Tells the core when its place in the topology is another; not of each of the thousands of moved slots.</summary>
    private void LookAt(Topology topology, NodeId self)
    {
        _seen = topology;
        if (self != _node.Self)
        {
            _callbacks.Deposed();
            _node = _node.As(self);
            _view = null;
        }

        // The settings may change with no change of the shard.
        if (ReplicaInput.Settings.Of(topology) is var settings && (_view is null || settings != _settings))
        {
            _node.Handle(Now, _settings = settings, _effects);
        }

        var view = ShardView.Of(topology, self);
        var changed = new ReplicaInput.ShardChanged(topology.ClusterId, view, topology.WantedMode, topology.Version);
        if (_view is { } before && before.Cluster == changed.Cluster && before.Wanted == changed.Wanted && ShardView.Same(before.Shard, view))
        {
            return;
        }

        _view = changed;
        _callbacks.Viewed(view);
        _node.Handle(Now, changed, _effects);
        Perform();
    }

    /// <summary>Fenced: tells the control plane where the log ends, again while the election lasts, since what an install is doing changes it.</summary>
    private void TellPosition()
    {
        if (_view is { Shard: { IsElecting: false } led } && led.Primary == _node.Self && _status.Declines(led.Epoch))
        {
            if (_told.Epoch != led.Epoch || Now - _told.At >= TellAgain)
            {
                _told = (led.Epoch, default, Now);
                _callbacks.Control(new ControlInput.EpochDeclined(_view.Cluster, led.Epoch));
            }

            return;
        }

        if (_view is not { Shard: { IsElecting: true } shard, Cluster: var cluster } || !_status.Fenced)
        {
            return;
        }

        var position = new LogPosition(_status.LastEpoch, _status.LastLsn, _status.Consistent)
        {
            IsIncomplete = _status.IsIncomplete,
        };
        if (_told.Epoch != shard.Epoch || _told.Position != position || Now - _told.At >= TellAgain)
        {
            _told = (shard.Epoch, position, Now);
            _callbacks.Control(new ControlInput.LogFenced(cluster, shard.Epoch, position));
        }
    }

    private void Perform()
    {
        foreach (var effect in _effects)
        {
            Perform(effect);
        }

        _effects.Clear();
    }

    private void Perform(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Send send:
                if (MemberDirectory.RouteTo(_seen!, send.To) is var (address, hosted))
                {
                    var envelope = new PeerEnvelope(_clusterName, _seen!.ClusterId, _node.Self, _self)
                    {
                        Recipient = hosted,
                    };
                    _transport.Send(address, envelope, send.Message);
                }

                break;
            case ReplicaEffect.Acked acked:
                _callbacks.Acked(acked.Lsn);
                break;
            case ReplicaEffect.Promised promised:
                _callbacks.Promised(promised.Until == TimeSpan.MaxValue
                    ? long.MaxValue
                    : _start + (long)(promised.Until.TotalSeconds * _time.TimestampFrequency));
                break;
            case ReplicaEffect.Unpromised:
                _callbacks.Control(new ControlInput.RenewLease());
                break;
            case ReplicaEffect.Missed missed:
                _callbacks.Control(new ControlInput.PrimaryMissed(_view!.Cluster, missed.Epoch));
                break;
            case ReplicaEffect.Drained:
                _callbacks.Drained();
                break;
            case ReplicaEffect.Serve { On: true } serve:
                _callbacks.Opened(serve.Epoch);
                break;
            case ReplicaEffect.Serve:
                _callbacks.Closed();
                break;
            case ReplicaEffect.PauseForHandOver:
                _callbacks.Paused();
                break;
            case ReplicaEffect.ResumeAfterHandOver:
                _callbacks.Opened(_view!.Shard!.Epoch);
                break;
            case ReplicaEffect.Deposed:
                _callbacks.Deposed();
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
                Answer(done.Token, done.Error);
                break;
            case ReplicaEffect.Dropped dropped:
                _callbacks.Note(ReplicaEvent.Dropped, $"{dropped.Records} records that were never acknowledged");
                break;
            case ReplicaEffect.Note note:
                _callbacks.Note(note.Event, note.Detail);
                break;
            case ReplicaEffect.Fatal fatal:
                _callbacks.Fatal(fatal.Reason);
                break;
        }
    }

    /// <summary>Only a refusal that is certain is passed on: of an unknown outcome the topology tells.</summary>
    private void Propose(ulong token, Func<RequestId, TopologyCommand> build) => _callbacks.Propose(build).ContinueWith(
        outcome =>
        {
            if (outcome is { IsCompletedSuccessfully: true, Result: CommandResult.Refused { Error: not Refusals.OutcomeUnknown } refused })
            {
                Post(new ReplicaInput.ProposalRefused(token, refused.Error));
            }
        },
        CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private void Answer(ulong token, string? error)
    {
        TaskCompletionSource<string?>? waiting;
        lock (_lock)
        {
            _asking.Remove(token, out waiting);
        }

        waiting?.TrySetResult(error);
    }

    private sealed record Place(Topology Topology, NodeId Self);
}
