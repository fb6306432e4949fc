using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Replicas;
using Trefoil.Hosting.Threads;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Drivers.Migrations;

/// <summary>The thread that owns a <see cref="MigrationNode"/>. It exists only while it has work.</summary>
/// <remarks>A thread of its own and not replication's: copying slots is bulk work, and acknowledgements may not wait for it.</remarks>
internal sealed class MigrationDriver : IDisposable, IMigrationPort
{
    /// <summary>The setting that limits how fast each node copies slots, in bytes per second; absent or 0: no limit.</summary>
    public const string RateSetting = MigrationRound.RateSetting;

    /// <summary>Messages that may wait; more are dropped, and said again by their senders.</summary>
    private const int MaxInbox = 1024;

    private readonly string _clusterName;
    private readonly HostPort _self;
    private readonly PeerTransport _transport;
    private readonly MigrationCallbacks _callbacks;
    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly OnDemandThread _thread = new("migration", WorkPriority.Critical);
    private readonly Inbox<MigrationInput> _inbox = new(MaxInbox);
    private readonly MigrationRound _round;

    /// <summary>Builds the driver, which runs from <see cref="Start"/> or its first input on.</summary>
    /// <param name="create">Makes the core for this node's id; again when a hard reset gives it another.</param>
    /// <param name="transport">Sends; its <see cref="PeerTransport.MigrationReceived"/> must call <see cref="Take"/>.</param>
    /// <param name="clusterName">For the envelope.</param>
    /// <param name="self">Where peers reach this node.</param>
    /// <param name="topology">As the node shows it now.</param>
    /// <param name="selfId">This node.</param>
    /// <param name="callbacks">Where everything else goes.</param>
    /// <param name="time">The monotonic clock, and the wall clock of proposals.</param>
    public MigrationDriver(
        Func<NodeId, TimeSpan, MigrationNode> create, PeerTransport transport, string clusterName, HostPort self,
        Topology topology, NodeId selfId, MigrationCallbacks callbacks, TimeProvider time)
    {
        _transport = transport;
        _clusterName = clusterName;
        _self = self;
        _callbacks = callbacks;
        _time = time;
        _start = time.GetTimestamp();
        _round = new MigrationRound(create, topology, selfId, this);
    }

    /// <summary>The driver's clock: what the times in a status are counted by.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_start);

    long IMigrationPort.WallMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs the first round.</summary>
    public void Start() => RingIf(true);

    /// <summary>
    /// This is the topology now, and this node's id in it. From any thread, and only once commands find it, too (<see cref="MigrationInput.TopologyChanged"/>).
    /// A change that concerns no migration wakes nobody.
    /// </summary>
    public void Follow(Topology topology, NodeId self)
    {
        RingIf(_round.Follow(topology, self));
    }

    /// <summary>Where replication stands: from its thread, after each of its rounds.</summary>
    public void Report(ReplicaStatus status)
    {
        RingIf(_round.Report(status.MigratingEpoch, status.HeldLsn));
    }

    /// <summary>The log has grown. From any thread.</summary>
    public void LogGrew() => RingIf(_round.LogGrew());

    /// <summary>A transport thread: a peer said something. Dropped when too much waits, and unless it is a member of our cluster.</summary>
    public void Take(PeerIdentity from, MigrationMessage message)
    {
        if (_round.IsMember(from.Cluster, from.Node))
        {
            Post(new MigrationInput.Peer(from.Node, message), mayDrop: true);
        }
    }

    /// <summary>Stops the loop and waits for it.</summary>
    public void Dispose()
    {
        _inbox.Stop();
        _thread.Drain(TimeSpan.FromSeconds(5));
    }

    void IMigrationPort.Send(Topology topology, NodeId from, NodeId to, MigrationMessage message)
    {
        if (MemberRoute.In(topology, from, to) is { } route)
        {
            _transport.Send(route.Address, PeerTransport.EnvelopeOf(route, _clusterName, _self), message);
        }
    }

    void IMigrationPort.Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, MigrationInput?> translate) =>
        ProposalResults.Post(_callbacks.Propose(build), translate, input => Post(input, mayDrop: false));

    void IMigrationPort.Note(MigrationEvent what, string detail) => _callbacks.Note(what, detail);

    void IMigrationPort.Reported(MigrationStatus status, TimeSpan now) => _callbacks.Reported(status, now);

    /// <summary>Runs rounds for as long as the core has a deadline.</summary>
    private void Run()
    {
        var batch = new List<MigrationInput>();
        try
        {
            for (var patience = TimeSpan.Zero; _inbox.Take(batch, patience); patience = _round.WakesAt - Now)
            {
                _round.Run(batch);
                if (_round.WakesAt == TimeSpan.MaxValue)
                {
                    return;
                }
            }
        }
        catch (IOException failure)
        {
            _inbox.Stop();
            _callbacks.Fatal(failure.Message);
        }
    }

    private void Post(MigrationInput input, bool mayDrop)
    {
        if (_inbox.Post(input, mayDrop))
        {
            _thread.PostOnce(Run);
        }
    }

    private void RingIf(bool isRoundDue)
    {
        if (isRoundDue)
        {
            _inbox.Ring();
            _thread.PostOnce(Run);
        }
    }
}
