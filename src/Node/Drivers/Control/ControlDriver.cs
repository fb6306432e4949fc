using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.Hosting.Threads;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Wire.Peer;

namespace Trefoil.Node.Drivers.Control;

/// <summary>What the control driver tells the rest of the node; called on the control thread, so none of it may block.</summary>
internal sealed record ControlCallbacks
{
    /// <summary>There is a new topology.</summary>
    public required Action<Topology> Published { get; init; }

    /// <summary>Refuse or accept writes; returns the number of keys once refusing has taken effect.</summary>
    public required Func<bool, long> Fence { get; init; }

    /// <inheritdoc cref="IControlPort.Rebase"/>
    public required Action<NodeId> Rebased { get; init; }

    /// <inheritdoc cref="IControlPort.Gossip"/>
    public required Func<Action<Swim>, bool> Gossip { get; init; }

    /// <summary>A key member's lease, and the ends of its promise and of itself, on the driver's clock.</summary>
    public required Action<ControlEffect.Lease, long, long> Leased { get; init; }

    /// <summary>An event for the log.</summary>
    public required Action<ControlEvent, string> Note { get; init; }

    /// <summary>A warning that peers have sent invalid Raft messages.</summary>
    public required Action<string> Refused { get; init; }

    /// <summary>The disk failed, a committed entry is unknown or an invariant is broken. Must not return.</summary>
    public required Action<Exception> Fatal { get; init; }

    /// <summary>The loop was late by this much: an observable fact, not a mystery in someone else's timeout.</summary>
    public required Action<TimeSpan> Late { get; init; }
}

/// <summary>The thread that owns a <see cref="ControlNode"/>: one bounded inbox, one loop, effects performed in order.</summary>
internal sealed class ControlDriver : IControlPort, IDisposable
{
    private readonly ControlNode _node;
    private readonly ControlStore _store;
    private readonly PeerTransport _transport;
    private readonly ControlRound _round;
    private readonly ControlCallbacks _callbacks;
    private readonly RaftThread<ControlInput> _thread;
    private readonly List<ControlEffect> _effects = [];
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, TaskCompletionSource<CommandResult>> _waiting = [];
    private readonly OnDemandThread _answers = new("answers", WorkPriority.Critical);
    private readonly TaskCompletionSource _firstRound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _nextToken;

    /// <summary>Builds the driver; <see cref="Start"/> lets it run.</summary>
    /// <param name="node">The core, restored; owned by this driver's thread from now on.</param>
    /// <param name="store">Performs the persistent effects.</param>
    /// <param name="transport">Sends; its receiver must call <see cref="Post"/>.</param>
    /// <param name="self">Where peers reach this node, for the envelope.</param>
    /// <param name="callbacks">Where everything else goes.</param>
    /// <param name="time">A monotonic clock that runs on while the machine sleeps: leases are counted by it.</param>
    public ControlDriver(
        ControlNode node, ControlStore store, PeerTransport transport, HostPort self, ControlCallbacks callbacks, TimeProvider time)
    {
        _node = node;
        _store = store;
        _transport = transport;
        _round = new(node, store, self, this);
        _callbacks = callbacks;
        _thread = new("control", time)
        {
            Deadline = () => node.Deadline,
            Round = Round,
            Counters = () => node.Raft?.Counters,
            Refused = callbacks.Refused,
            Late = callbacks.Late,
            Fatal = callbacks.Fatal,
        };
        Status = node.Status();
    }

    /// <summary>Where the node stands, as of the last round.</summary>
    public ControlStatus Status { get; private set; }

    /// <summary>Completes once the node shows the cluster that it founded, or what its log has committed.</summary>
    internal Task FirstRound => _firstRound.Task;

    /// <summary>Starts the loop.</summary>
    public void Start()
    {
        _round.Start();
        _thread.Start();
    }

    /// <summary>Hands over an input from any thread; false, and the input dropped, when the inbox is full.</summary>
    public bool Post(ControlInput input) => _thread.Post(input);

    /// <summary>Hands over an input that is answered, and returns the answer: when it is OK, this node shows the change.</summary>
    /// <remarks>
    /// Who awaits it goes on at the thread of answers. That may take a slot's lock, which the control thread must not,
    /// and the thread pool would add some ten context switches. Whatever follows an answer must be short, and must not
    /// wait for another answer without yielding.
    /// </remarks>
    public Task<CommandResult> Ask(Func<ulong, ControlInput> build, CancellationToken cancellation)
    {
        ulong token;
        var answer = new TaskCompletionSource<CommandResult>();
        lock (_lock)
        {
            token = ++_nextToken;
            _waiting.Add(token, answer);
        }

        if (!Post(build(token)))
        {
            Answer(token, new CommandResult.Refused("ERR The control plane is stopped or overloaded, try again"));
        }

        return answer.Task.WaitAsync(cancellation);
    }

    /// <summary>Raft messages that were refused as invalid.</summary>
    internal long RefusedMessages => _thread.RefusedMessages;

    /// <summary>Stops the loop and waits for it.</summary>
    public void Dispose()
    {
        if (_thread.Stop())
        {
            _store.Seal(Status.Commit);
        }

        _store.Dispose();
        foreach (var token in _waiting.Keys.ToArray())
        {
            Answer(token, new CommandResult.Refused("ERR The node is shutting down"));
        }
    }

    void IControlPort.Send(PeerIdentity from, HostPort to, ControlMessage message)
    {
        var envelope = new PeerEnvelope(_node.Identity.ClusterName, from.Cluster, from.Node, from.Address);
        _transport.Send(to, envelope, message);
    }

    void IControlPort.PostLater(ControlInput input) => Post(input);

    void IControlPort.Publish(Topology topology) => _callbacks.Published(topology);

    void IControlPort.Answer(ControlEffect.Answer answer) => Answer(answer.Token, answer.Result);

    long IControlPort.FenceWrites() => _callbacks.Fence(true);

    void IControlPort.AcceptWrites() => _callbacks.Fence(false);

    void IControlPort.TakeLease(ControlEffect.Lease lease) =>
        _callbacks.Leased(lease, _thread.TimestampOf(lease.Promised), _thread.TimestampOf(lease.Until));

    void IControlPort.Rebase(NodeId self) => _callbacks.Rebased(self);

    bool IControlPort.Gossip(Action<Swim> change) => _callbacks.Gossip(change);

    void IControlPort.Note(ControlEffect.Note note) => _callbacks.Note(note.Event, note.Detail);

    private void Round(TimeSpan now, List<ControlInput> inputs)
    {
        foreach (var input in inputs)
        {
            _node.Handle(now, input, _effects);
        }

        _node.Tick(now, _effects);
        _effects.ForEach(_round.Perform);
        _effects.Clear();
        Status = _node.Status();
        _firstRound.TrySetResult();
    }

    private void Answer(ulong token, CommandResult result)
    {
        TaskCompletionSource<CommandResult>? waiting;
        lock (_lock)
        {
            _waiting.Remove(token, out waiting);
        }

        if (waiting is not null)
        {
            _answers.Post(() => waiting.TrySetResult(result));
        }
    }
}
