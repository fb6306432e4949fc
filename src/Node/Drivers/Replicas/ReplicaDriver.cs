using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Replicas;
using Trefoil.Hosting.Threads;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Drivers.Replicas;

/// <summary>The thread, the lock and the I/O with which a <see cref="ReplicaNode"/> runs in a node.</summary>
/// <remarks>
/// A round runs under one lock, on the thread that has the input: a connection's reader for messages, and the writer of
/// the log for new records. Waking another thread costs more than most rounds. The driver's own thread takes timers,
/// the inbox, and rounds that a writer must not wait for. Each is followed by <see cref="AfterRound"/>.
/// </remarks>
internal sealed class ReplicaDriver : IDisposable, IReplicaPort
{
    /// <summary>Messages that may wait; more are dropped, and said again by their senders. With 256 KiB in each this bounds what a peer can pile up.</summary>
    private const int MaxInbox = 1024;

    private readonly string _clusterName;
    private readonly HostPort _self;
    private readonly PeerTransport _transport;
    private readonly ReplicaCallbacks _callbacks;
    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly Thread _thread;
    private readonly Inbox<ReplicaInput> _inbox = new(MaxInbox);
    private readonly Lock _lock = new();
    private readonly Lock _roundLock = new();
    private readonly List<ReplicaInput> _received = [];
    private readonly Dictionary<ulong, TaskCompletionSource<string?>> _asking = [];
    private readonly ReplicaRound _round;
    private ulong _nextToken;
    private TimeSpan _wakesAt;
    private bool _running;
    private volatile bool _hasGrown; // since the last round began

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
        _transport = transport;
        _clusterName = clusterName;
        _self = self;
        _callbacks = callbacks;
        _time = time;
        _round = new ReplicaRound(node, first, callbacks, this);
        _start = time.GetTimestamp();
        _thread = new Thread(Run) { IsBackground = true, Name = "replica", Priority = ThreadPriority.AboveNormal };
    }

    /// <summary>Where this node stands, as of the last round.</summary>
    public ReplicaStatus Status => _round.Status;

    /// <summary>The driver's clock: what the times in <see cref="Status"/> are counted by.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Starts the loop.</summary>
    public void Start() => _thread.StartAs(WorkPriority.Critical);

    /// <summary>This is the topology now, and this node's id in it. From any thread; only the newest is looked at.</summary>
    public void Follow(Topology topology, NodeId self)
    {
        if (_round.Follow(topology, self))
        {
            _inbox.Ring();
        }
    }

    /// <summary>The log has grown or is synced, or a reply awaits a heartbeat. Any thread; it never waits.</summary>
    public void LogGrew()
    {
        if (_roundLock.IsHeldByCurrentThread)
        {
            Ship(); // A round itself has made the log grow.
            return;
        }

        _hasGrown = true;
        AfterRound();
    }

    /// <summary>A transport thread: a peer said something. Dropped when too much waits, and unless it is a member of our cluster.</summary>
    public void Take(PeerIdentity from, ReplicaMessage message)
    {
        if (_round.IsMember(from))
        {
            Post(new ReplicaInput.Peer(from.Node, message));
        }
    }

    /// <summary>As <see cref="Take"/>, but handles the messages before it returns, as one round, and keeps none.</summary>
    internal void Handle(List<(PeerIdentity From, ReplicaMessage Message)> messages)
    {
        lock (_roundLock)
        {
            foreach (var (from, message) in messages)
            {
                if (_round.IsMember(from))
                {
                    _received.Add(new ReplicaInput.Peer(from.Node, message));
                }
            }

            if (_running && _received.Count > 0)
            {
                RunRound(_received);
                if (_round.WakesAt < _wakesAt)
                {
                    _inbox.Ring();
                }
            }

            _received.Clear();
        }

        AfterRound();
    }

    /// <summary>Hands over an input from any thread; false, and the input dropped, when the inbox is full.</summary>
    public bool Post(ReplicaInput input) => _inbox.Post(input, mayDrop: input is ReplicaInput.Peer);

    /// <summary>A connection to this address failed.</summary>
    public void ReportUnreachable(HostPort address)
    {
        var topology = _round.Topology;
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

    long IReplicaPort.TimestampOf(TimeSpan time) => _start + (long)(time.TotalSeconds * _time.TimestampFrequency);

    void IReplicaPort.Send(MemberRoute route, ReplicaMessage message) =>
        _transport.Send(route.Address, PeerTransport.EnvelopeOf(route, _clusterName, _self), message);

    void IReplicaPort.Control(ControlInput input) => _callbacks.Control(input);

    void IReplicaPort.Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, ReplicaInput?> translate) =>
        ProposalResults.Post(_callbacks.Propose(build), translate, input => _inbox.Post(input));

    void IReplicaPort.HandedOver(ulong token, string? error) => Answer(token, error);

    void IReplicaPort.Note(ReplicaEvent what, string detail) => _callbacks.Note(what, detail);

    void IReplicaPort.Fatal(string reason) => _callbacks.Fatal(reason);

    private void Run()
    {
        var batch = new List<ReplicaInput>();
        var timeout = TimeSpan.Zero;
        for (var isFirst = true; _inbox.Take(batch, timeout); isFirst = false)
        {
            lock (_roundLock)
            {
                _running |= isFirst;
                if (!_running)
                {
                    break;
                }

                RunRound(batch);
                _wakesAt = _round.WakesAt;
            }

            AfterRound();
            timeout = _wakesAt - Now;
        }

        lock (_roundLock)
        {
            _running = false;
        }
    }

    /// <summary>A writer that finds the lock taken leaves its records to the holder, which looks for them here.</summary>
    private void AfterRound()
    {
        if (HasGrown() && _roundLock.TryEnter())
        {
            try
            {
                Interlocked.Exchange(ref _hasGrown, false);
                Ship();
            }
            finally
            {
                _roundLock.Exit();
            }

            // Once only: this thread has work of its own.
            if (HasGrown())
            {
                _inbox.Ring();
            }
        }

        _callbacks.RoundEnded();
    }

    /// <summary>With the barrier, either the writer sees the lock free, or its holder sees the flag.</summary>
    private bool HasGrown()
    {
        Interlocked.MemoryBarrier();
        return _hasGrown;
    }

    private void Ship()
    {
        if (!_running || !_round.TryShip() || _round.WakesAt < _wakesAt)
        {
            _inbox.Ring();
        }
    }

    private void RunRound(List<ReplicaInput> batch)
    {
        try
        {
            Interlocked.Exchange(ref _hasGrown, false);
            _round.Run(batch);
        }
        catch (IOException failure)
        {
            _running = false;
            _callbacks.Fatal(failure.Message);
        }
    }

    private void Answer(ulong token, string? error)
    {
        TaskCompletionSource<string?>? waiting;
        lock (_lock)
        {
            _asking.Remove(token, out waiting);
        }

        waiting?.TrySetResult(error);
    }
}
