using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>Where a <see cref="MachineNode"/> stands.</summary>
/// <param name="IsLeader">Whether it leads.</param>
/// <param name="Term">Raft's term.</param>
/// <param name="Applied">The index of the last entry that it has applied.</param>
/// <param name="Voters">How many members vote.</param>
/// <param name="Problem">Why it cannot serve requests; null if it can.</param>
/// <param name="MayStop">It was told to step down, and has handed over all that it can.</param>
internal sealed record MachineStatus(
    bool IsLeader, ulong Term, ulong Applied, int Voters, string? Problem, bool MayStop);

/// <summary>One node of a replicated state machine on Raft, from founding its group to leaving it.</summary>
/// <remarks>A pure core with one owner. Call <see cref="Tick"/> after each batch of inputs and at
/// <see cref="Deadline"/>, and then perform the effects in order. It never calls the application, which is the job of
/// an <see cref="Applier"/>.</remarks>
internal sealed class MachineNode
{
    private readonly MachineContext _node;
    private readonly Founding _founding;
    private readonly Founder _founder;
    private readonly Proposer _proposer;
    private readonly ReadIndexes _indexes;
    private readonly Reads _reads;
    private readonly LeaderLease _lease;
    private readonly GroupChanges _changes;
    private readonly OwnMembership _membership;
    private readonly MachineLog _log;
    private readonly ApplyQueue _queue;
    private readonly Answers _answers;
    private readonly Reports _reports;
    private readonly Verdicts _verdicts;
    private readonly Compaction _compaction;
    private readonly SnapshotLoans _loans;
    private readonly Recovery _recovery;
    private readonly HandOver _handOver;
    private TimeSpan _nextHousekeeping;

    public MachineNode(MachineConfig config, MachineStart start, HostPort address, Prng random)
    {
        var raft = config.Raft with { Id = start.Identity.Node.Low, MaxSnapshotBytes = long.MaxValue };
        config = config with { Raft = raft };
        _node = new(config, start, address, new(raft, start.Restore, random.Fork(), TimeSpan.Zero));
        _founding = new(_node);
        _proposer = new(_node);
        _indexes = new(_node);
        _queue = new(_node);
        _reports = new(_node);
        _reads = new(_node, _indexes, _queue, random.Next());
        _answers = new(_node, _queue, _proposer, _reads);
        _verdicts = new(_node, _reports);
        _changes = new(_node, _reports);
        _handOver = new(_node, _reports);
        _lease = new(_node, _indexes, _handOver);
        _membership = new(_node, _changes, _handOver);
        _compaction = new(_node, _queue);
        _loans = new(_node, _queue, _compaction);
        _recovery = new(_node, _queue, _compaction);
        _log = new(_node, _queue, _compaction, _answers, _proposer, _indexes, _lease);
        _founder = new(_node, _founding, _queue, _log, random);
        Raft.UseFiles(start.Files, start.Snapshot);
        if (start.Snapshot is { } snapshot)
        {
            _log.Restore(snapshot);
        }
    }

    public MachineIdentity Identity => _node.Identity;

    public RaftNode Raft => _node.Raft;

    public MachineConfig Config => _node.Config;

    public TimeSpan Deadline =>
        new(Math.Min(Raft.Deadline.Ticks, Math.Min(_queue.Deadline.Ticks, _nextHousekeeping.Ticks)));

    private bool HasGroup => !Identity.Group.IsNone;

    private Standing Standing =>
        _node.Outcomes.Difference is not null ? (_recovery.IsStranded ? Standing.Stranded : Standing.Recovering)
        : _queue.Problem is not null ? Standing.Busy
        : Standing.Serving;

    public MachineStatus Status() => new(
        _node.IsLeader, Raft.Term, _queue.Applied, Raft.Configuration.Incoming.Count,
        _membership.HasLeft ? "this node has left its group" : _node.Problem, _handOver.MayStop);

    /// <summary>Makes what performs this node's <see cref="MachineWork"/>.</summary>
    public Applier CreateApplier(IMachine machine, Action<Func<MachineInput.Written>> background) =>
        new(machine, Identity, _node.Files.CreateSnapshot, background);

    public void Handle(TimeSpan now, MachineInput input, List<MachineEffect> effects)
    {
        (_node.Now, _node.Effects) = (now, effects);
        switch (input)
        {
            case MachineInput.Request request and not MachineInput.Leave when _membership.HasLeft:
                _node.Answer(request.Token, Outcome.Refused("This node has left its group. Restart it to join again."));
                break;
            case MachineInput.Propose propose: _proposer.Add(propose.Token, propose.Command); break;
            case MachineInput.Read read: _reads.Add(read.Token); break;
            case MachineInput.Leave leave: _membership.Leave(leave.Token); break;
            case MachineInput.Peer peer when peer.From != _node.Id && peer.From != 0: HandlePeer(peer); break;
            case MachineInput.Peers peers: SetPeers(peers.Alive); break;
            case MachineInput.Export export: _loans.Export(export.Token); break;
            case MachineInput.Worked worked: _answers.Take(worked); break;
            case MachineInput.Written { Snapshot: { Index: 1 } first }: _founder.Take(first); break;
            case MachineInput.Written written: _compaction.Take(written); break;
            case MachineInput.StepDown: _handOver.Stop(); break;
            case MachineInput.JobsEnded ended:
                _handOver.JobsEnded(ended.Serial);
                _nextHousekeeping = now;
                break;
            case MachineInput.Unreachable gone:
                foreach (var id in _node.NodesAt(gone.Address))
                {
                    Raft.ReportUnreachable(id);
                    Raft.ForgetLeader(now, id);
                }

                break;
        }
    }

    public void Tick(TimeSpan now, List<MachineEffect> effects)
    {
        (_node.Now, _node.Effects) = (now, effects);
        if (now >= _nextHousekeeping)
        {
            _nextHousekeeping = now + MachineConfig.Housekeeping;
            Housekeep();
        }

        Raft.Tick(now);
        _proposer.Flush();
        _reads.Flush();
        Agree();
        _log.Drain();

        // A verdict that was just committed allows the next one.
        Agree();
        _log.Drain();
        _recovery.Tick();
        _node.Trouble = _recovery.Problem ?? _queue.Problem ?? _answers.Problem;
        _reads.Release();
        _compaction.Tick();
        _loans.Tick();
        _handOver.Tick(_membership.IsLeaving, _membership.HasLeft);
        _log.Evict();
    }

    private void Agree()
    {
        _reports.Send(Standing, _handOver.IsStopping);
        _verdicts.Tick(isRegular: false);
    }

    private void Housekeep()
    {
        _node.ForgetOldAddresses();
        _reports.ForgetOld();
        _proposer.Tick();
        _founder.Tick();
        _verdicts.Tick(isRegular: true);
        _changes.Tick();
        _membership.Tick();
        _lease.Renew();
        _handOver.TransferLeadership();
        _compaction.CloseUnused();
    }

    private void SetPeers(IReadOnlyList<(ulong Id, HostPort Address, bool HasLevel4)> alive)
    {
        var before = _node.Peers.Keys.ToList();
        _node.Peers.Clear();
        foreach (var (id, address, _) in alive)
        {
            _node.Peers[id] = address;
        }

        var refused = alive.Where(peer => !peer.HasLevel4).Select(peer => peer.Id).ToList();
        foreach (var id in refused.Except(_node.RefusedPeers))
        {
            _node.Note(_node.RefusalOf(id), isWarning: true);
        }

        _node.RefusedPeers.Clear();
        _node.RefusedPeers.UnionWith(refused);
        if (!before.SequenceEqual(_node.Peers.Keys))
        {
            _founding.PeersChanged();
        }
    }

    private void HandlePeer(MachineInput.Peer peer)
    {
        var (from, group, address, message) = peer;
        if (_node.RefusedPeers.Contains(from))
        {
            return;
        }

        if (HasGroup && !group.IsNone && group != Identity.Group)
        {
            _node.Note($"{address} belongs to another group of this name. Empty the directories of one", true);
            return;
        }

        // Only a group that this node has asked to join knows its id.
        if (!HasGroup && !group.IsNone && message is MachineMessage.Raft { Message.To: var to } && to == _node.Id)
        {
            _node.Save(Identity with { Group = group });
            _node.Note($"joined the group {group}");
        }

        _node.Heard(from, address);
        switch (message)
        {
            case MachineMessage.Hello hello when !HasGroup && group.IsNone: _founding.Take(from, hello); break;
            case var _ when !HasGroup && !group.IsNone: _founding.SawGroup(); break;
            case MachineMessage.Hello:
                _changes.Admit(from, address);
                _node.Send(from, new MachineMessage.Exists());
                break;
            case var _ when group.IsNone: break;
            case MachineMessage.Raft raft: Raft.Step(_node.Now, raft.Message); break;
            case MachineMessage.Forward forward: Raft.Propose(forward.Entry); break;
            case MachineMessage.ReadRequest { Round: var round }:
                _indexes.Ask(index => _node.Send(from, new MachineMessage.ReadReply(round, index)));
                break;
            case MachineMessage.ReadReply reply: _reads.Confirm(reply.Round, reply.Index); break;
            case MachineMessage.Leave when _changes.Leave(from): _node.Send(from, new MachineMessage.Left(from)); break;
            case MachineMessage.Left left when left.Member == _node.Id: _membership.TakeLeft(); break;
            case MachineMessage.Report report: _reports.Take(from, report); break;
            case MachineMessage.Fetch fetch: _loans.Serve(from, fetch); break;
            case MachineMessage.Copy or MachineMessage.NoCopy: _recovery.Take(from, message); break;
        }
    }
}
