using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>Where a <see cref="MachineNode"/> stands.</summary>
/// <param name="IsLeader">Whether it leads.</param>
/// <param name="Term">Raft's term.</param>
/// <param name="Applied">The index of the last entry that it has applied.</param>
/// <param name="Voters">How many members vote.</param>
/// <param name="Problem">Why it cannot serve requests; null if it can.</param>
internal sealed record MachineStatus(bool IsLeader, ulong Term, ulong Applied, int Voters, string? Problem);

/// <summary>One node of a replicated state machine on Raft, from founding its group to leaving it.</summary>
/// <remarks>A pure core with one owner. Call <see cref="Tick"/> after each batch of inputs and at
/// <see cref="Deadline"/>, and then perform the effects in order.</remarks>
internal sealed class MachineNode
{
    private readonly Prng _random;
    private readonly MachineContext _node;
    private readonly Founding _founding;
    private readonly Proposer _proposer;
    private readonly ReadIndexes _indexes;
    private readonly Reads _reads;
    private readonly LeaderLease _lease;
    private readonly GroupChanges _changes;
    private readonly OwnMembership _membership;
    private readonly MachineLog _log;
    private TimeSpan _nextHousekeeping;
    private bool _isStopping;

    public MachineNode(
        MachineConfig config, MachineIdentity identity, RaftRestore restore, HostPort address, IMachine machine,
        Prng random)
    {
        _random = random;
        config = config with { Raft = config.Raft with { Id = identity.Node.Low, MaxSnapshotBytes = Array.MaxLength } };
        _node = new(config, identity, address, new(machine), new(config.Raft, restore, random.Fork(), TimeSpan.Zero));
        (_founding, _proposer, _indexes, _changes) = (new(_node), new(_node), new(_node), new(_node));
        (_reads, _lease) = (new(_node, _indexes, random.Next()), new(_node, _indexes));
        (_membership, _log) = (new(_node, _changes), new(_node, _proposer, _indexes, _lease));
        if (restore.Snapshot is { } snapshot)
        {
            _log.Restore(snapshot);
        }
    }

    public MachineIdentity Identity => _node.Identity;

    public RaftNode Raft => _node.Raft;

    public TimeSpan Deadline => Raft.Deadline < _nextHousekeeping ? Raft.Deadline : _nextHousekeeping;

    private bool HasGroup => !Identity.Group.IsNone;

    public MachineStatus Status() => new(
        _node.IsLeader, Raft.Term, Raft.AppliedIndex, Raft.Configuration.Incoming.Count,
        _membership.HasLeft ? "this node has left its group"
        : Raft.LeaderId == 0 || _node.Self is null ? _node.Obstacle
        : null);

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
            case MachineInput.StepDown: (_isStopping, _nextHousekeeping) = (true, now); break;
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
        _log.Drain();

        // Last, because a read sees all that was applied, which must be durable by then.
        _reads.Release();
        _log.Compact();
    }

    private void Housekeep()
    {
        _node.ForgetOldAddresses();
        _proposer.Tick();
        if (!HasGroup && _founding.Tick() is { } voters)
        {
            Found(voters);
        }
        else if (!HasGroup)
        {
            _node.Broadcast(_founding.Hello);
        }

        _changes.Tick();
        _membership.Tick();
        _lease.Renew();
        if (_isStopping)
        {
            Raft.TransferLeadership(Raft.Progress.Where(to => to.Id != _node.Id && !to.IsLearner && to.RecentlyActive)
                .OrderByDescending(to => to.Match).Select(to => to.Id).FirstOrDefault());
        }
    }

    private void Found(ulong[] voters)
    {
        foreach (var id in voters)
        {
            _node.State.Apply(1, new MachineCommand.Admit(id, _node.AddressOf(id) ?? _node.Address));
        }

        var snapshot = new Snapshot(1, 1, Configuration.Of(voters), _node.State.Snapshot());
        _node.Effects.Add(new MachineEffect.Persist(RaftStorageFormat.FirstWrite(snapshot)));
        _node.Save(MachineStore.AsFounder(Identity));
        _node.Raft = new(_node.Config.Raft, new(1, 0, 1, snapshot, [], null), _random.Fork(), _node.Now);
        _log.Restore(snapshot);
        _node.Note($"founded the group {Identity.Group} with {voters.Length} voters");
        Raft.Campaign(_node.Now);
    }

    private void SetPeers(IReadOnlyList<(ulong Id, HostPort Address)> alive)
    {
        var before = _node.Peers.Keys.ToList();
        _node.Peers.Clear();
        foreach (var (id, address) in alive)
        {
            _node.Peers[id] = address;
        }

        if (!before.SequenceEqual(_node.Peers.Keys))
        {
            _founding.PeersChanged();
        }
    }

    private void HandlePeer(MachineInput.Peer peer)
    {
        var (from, group, address, message) = peer;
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
        }
    }
}
