using Trefoil.Consensus.Machines;
using Trefoil.Consensus.Membership;
using Trefoil.Hosting.Peers;
using Trefoil.Hosting.Threads;
using Trefoil.Primitives;
using Trefoil.Wire.Peer;

namespace Trefoil.Hosting.Services;

/// <summary>Runs a <see cref="MachineNode"/> on the thread, transport and store that a Trefoil node uses.</summary>
/// <remarks>A second thread runs the state machine, and a third writes its snapshots.</remarks>
internal sealed class MachineDriver : IFrameReader, IDisposable
{
    public const string Blocked = "Raft's thread is blocked, probably by the disk";

    private static readonly TimeSpan ShortestStall = TimeSpan.FromSeconds(1);

    private readonly MachineNode _node;
    private readonly MachineStore _store;
    private readonly FrameTransport _transport;
    private readonly Action<MachineEffect, TimeSpan> _perform;
    private readonly RaftThread<MachineInput> _thread;
    private readonly WorkThread _applying;
    private readonly WorkThread _writing;
    private readonly Applier _applier;
    private readonly List<MachineEffect> _effects = [];
    private readonly PeerEnvelope _envelope;
    private volatile MachineStatus _status;
    private volatile bool _hasFailed;
    private long _lastRound = TimeProvider.System.GetTimestamp();

    /// <param name="node">The core, which only this driver may use from now on.</param>
    /// <param name="machine">The application.</param>
    /// <param name="store">Performs its persistent effects.</param>
    /// <param name="transport">Bound, but not started.</param>
    /// <param name="address">Where others reach this process.</param>
    /// <param name="perform">Performs its other effects, at the given time of the core.</param>
    /// <param name="warn">Any thread.</param>
    /// <param name="fatal">Raft has stopped, because the disk or the state machine failed.</param>
    public MachineDriver(
        MachineNode node, IMachine machine, MachineStore store, FrameTransport transport, HostPort address,
        Action<MachineEffect, TimeSpan> perform, Action<string> warn, Action<Exception> fatal)
    {
        (_node, _store, _transport, _perform, _status) = (node, store, transport, perform, node.Status());
        _envelope = new(node.Identity.ClusterName, ClusterId.None, node.Identity.Node, address);
        _thread = new("raft", TimeProvider.System)
        {
            Deadline = () => node.Deadline,
            Round = Round,
            Late = _ => warn("a round of Raft took over 200 ms: the disk or the CPU is slow"),
            Counters = () => node.Raft.Counters,
            Refused = warn,
            Fatal = error =>
            {
                _hasFailed = true;
                fatal(error);
            },
        };
        _applying = new("state-machine", Fail);
        _writing = new("snapshot", Fail);
        _applier = node.CreateApplier(machine, write => _writing.Post(() => Post(write())));
        store.CloseDroppedWith(file => _writing.Post(file.Dispose));
        transport.Unreachable = at => _thread.Post(new MachineInput.Unreachable(at));
        transport.Unreadable = (what, peer) => warn($"{peer} sent {what}, which this release cannot read");
    }

    /// <summary>The time since Raft's last round, of which there are at least ten in a second.</summary>
    public TimeSpan Silence => TimeProvider.System.GetElapsedTime(Volatile.Read(ref _lastRound));

    public MachineStatus Status => Silence > ShortestStall && Silence > _node.Config.Raft.ElectionTimeoutMin
        ? _status with { IsLeader = false, Problem = Blocked }
        : _status;

    public void Start()
    {
        _transport.Start(() => this);
        _applying.Start();
        _writing.Start();
        _thread.Start();
    }

    public void Post(MachineInput input) => _thread.Post(input, mayDrop: false);

    public void Follow(IReadOnlyList<Member> members) => Post(new MachineInput.Peers(
    [
        .. from member in members
           let address = MemberMetadata.RaftAddressOf(member)
           where member.IsLive && member.Id != _envelope.Sender && address is not null
           select (member.Id.Low, address.Value, MemberMetadata.HasLevel4(member)),
    ]));

    public bool Take(PeerEnvelope envelope, ReadOnlyMemory<byte> payload)
    {
        if (envelope.ClusterName != _envelope.ClusterName || MachineCodec.Read(payload.Span) is not { } message)
        {
            return false;
        }

        _thread.Post(new MachineInput.Peer(envelope.Sender.Low, envelope.Cluster, envelope.ReplyTo, message));
        return true;
    }

    public void Dispose()
    {
        try
        {
            if (_thread.Stop() && !_hasFailed)
            {
                _store.Seal(_node.Raft.CommitIndex);
            }
        }
        catch (IOException error)
        {
            _thread.Fatal(error);
        }

        _applying.Stop();
        _writing.Stop();
    }

    /// <summary>A snapshot or a restore has failed, so the state cannot be kept or trusted.</summary>
    private void Fail(Exception error)
    {
        _hasFailed = true;
        _thread.Stop();
        _thread.Fatal(error is IOException or UnknownFormat or InvariantViolation
            ? error
            : new IOException($"The state machine failed: {error.Message}", error));
    }

    private void Round(TimeSpan now, List<MachineInput> inputs)
    {
        try
        {
            foreach (var input in inputs)
            {
                _node.Handle(now, input, _effects);
            }

            _node.Tick(now, _effects);
            _effects.ForEach(Perform);
        }
        catch (Exception error) when (error is not (IOException or UnknownFormat or InvariantViolation))
        {
            // The application's host should stop in an orderly way, also for a missing permission.
            throw new IOException(error.Message, error);
        }

        _effects.Clear();
        _status = _node.Status();
        Volatile.Write(ref _lastRound, TimeProvider.System.GetTimestamp());
    }

    private void Perform(MachineEffect effect)
    {
        switch (effect)
        {
            case MachineEffect.Send send:
                var frame = _transport.Begin(_envelope with { Cluster = send.Group });
                MachineCodec.Write(frame, send.Message);
                _transport.Send(send.To, frame, send.Message.IsBulk ? PeerLane.Bulk : PeerLane.Control);
                break;
            case MachineWork work: Run(work); break;
            case MachineEffect.Release release: _writing.Post(release.File.Dispose); break;
            case var _ when !_store.Perform(effect): _perform(effect, _thread.Now); break;
        }
    }

    private void Run(MachineWork work) => _applying.Post(() => Post(_applier.Run(work)));
}
