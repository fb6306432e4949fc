using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;

namespace Trefoil.ControlPlane;

/// <summary>What a control node finds on disk when it starts.</summary>
/// <param name="Identity">The identity file, its boot epoch already raised for this start.</param>
/// <param name="Log">The log of the identity's cluster; null when this node never kept one.</param>
/// <param name="SavedTopology">The last saved copy of the topology; may be older than the log, or absent.</param>
internal sealed record ControlRestore(Identity Identity, RaftRecovery? Log, byte[]? SavedTopology);

/// <summary>One node's part in the control plane. Routes inputs and time to the classes that own the state.</summary>
/// <remarks>
/// <para>A pure, synchronous core with one owner. <see cref="Handle"/> takes inputs, <see cref="Tick"/> lets time pass
/// and settles what the inputs have caused; both append effects that must be performed in list order, because a
/// <see cref="ControlEffect.Persist"/> stands before whatever may only happen once it is durable. Call Tick after each
/// batch of inputs: the batch becomes one group commit.</para>
/// <para>A topology change is proposed, appended by the leader, committed, applied, sent to non-voters as a delta,
/// published and then answered. A proposer is answered when <i>its own</i> machine has applied the request, so OK means
/// that this node shows it. Raft and deltas carry the same committed sequence, so the later copy is ignored.</para>
/// </remarks>
internal sealed class ControlNode
{
    /// <summary>
    /// How long a new leader of replicated shards plans no placement. Its predecessor may have been a primary, and the
    /// first planning in a process takes 100 ms of compilation, on the thread that the failover needs.
    /// </summary>
    private static readonly TimeSpan PlanningDelay = TimeSpan.FromMilliseconds(500);

    // Each depends only on those above it.
    private readonly LocalMember _local;
    private readonly MemberDirectory _members;
    private readonly RaftGroup _group;
    private readonly VoterChanges _voters;
    private readonly LeaseGranter _leases;
    private readonly PairedSettings _paired;
    private readonly Proposals _proposals;
    private readonly ShardElections _elections;
    private readonly ShardMembers _shards;
    private readonly JoinOffer _offer;
    private readonly JoinHost _host;
    private readonly ClusterLifecycle _lifecycle;
    private readonly FirstCluster _first;
    private readonly LogApplier _log;
    private readonly DeltaSync _deltas;
    private readonly Meetings _meetings;
    private readonly KeyPlacement _keys;
    private readonly RangePlacement[] _ranges;
    private readonly ConfigAnnouncer _announcer;
    private readonly TopologyPublisher _publisher;

    private TimeSpan _nextHousekeeping;
    private TimeSpan _plansFrom;
    private bool _started;
    private bool _wasLeader;
    private long _termsLed;

    /// <summary>Restores a node. Nothing is sent before the first <see cref="Tick"/>.</summary>
    public ControlNode(
        ControlConfig config, ControlRestore restore, NodeEndpoints endpoints, string zone, Prng random, TimeSpan now)
    {
        _local = new(config, restore.Identity, endpoints, zone, random, now);
        _local.RestoreTopology(restore);
        _members = new(_local);
        _group = new(_local, _members);
        _voters = new(_local, _members, _group);
        _leases = new(_local, _group);
        _paired = new(_local, _members);
        _proposals = new(_local, _members, _group, _voters, _leases, _paired);
        _elections = new(_local, _members, _group, _leases, _proposals);
        _shards = new(_local, _group, _elections);
        _offer = new(_local);
        _host = new(_local, _proposals, _offer);
        _lifecycle = new(_local, _members, _group, _proposals, _offer, ForgetCluster);
        _first = new(_local, _proposals, _offer, _lifecycle);
        _log = new(_local, _members, _group, _voters, _leases, _proposals, _lifecycle);
        _deltas = new(_local, _members, _group, _proposals, _log);
        _meetings = new(_local, _members, _proposals, _offer, _lifecycle, _deltas);
        _keys = new(_local, _members, _group, _voters, _proposals);
        _ranges = Array.ConvertAll(
            Enum.GetValues<RangeKind>(), k => new RangePlacement(k, _local, _members, _group, _voters, _proposals));
        _announcer = new(_local, _members, _group, _proposals, endpoints, zone);
        _publisher = new(_local);
        if (restore.Log is { } log && !_local.Cluster.IsNone)
        {
            _group.Start(RaftStorageFormat.ToRestore(log));
        }
    }

    /// <summary>The topology this node shows.</summary>
    public Topology Topology => _local.Topology;

    /// <summary>Who this node is.</summary>
    public Identity Identity => _local.Identity;

    /// <summary>True while this node is offered to another cluster and must refuse every write.</summary>
    public bool IsOffered => _offer.IsOpen;

    /// <summary>Where Raft stands here, for oracles; null for a member that keeps no log.</summary>
    public RaftNode? Raft => _group.Node;

    /// <summary>When <see cref="Tick"/> next has something to do.</summary>
    public TimeSpan Deadline => TimeSpan.FromTicks(Math.Min(
        Math.Min(_nextHousekeeping.Ticks, _elections.Deadline.Ticks), _group.Active?.Deadline.Ticks ?? long.MaxValue));

    /// <summary>Takes one input.</summary>
    public void Handle(TimeSpan now, ControlInput input, List<ControlEffect> effects)
    {
        _local.Begin(now, effects);
        switch (input)
        {
            case ControlInput.Peer peer: HandlePeer(peer.From, peer.Message); break;
            case ControlInput.Propose propose when IsOffered:
                _local.Refuse(propose.Token, "ERR This node is joining another cluster, try again");
                break;
            case ControlInput.Propose propose: _proposals.Propose(propose); break;
            case ControlInput.Meet meet: _meetings.Start(meet); break;
            case ControlInput.Found found: _first.TakeElection(found.Seeds); break;
            case ControlInput.Reset reset: _lifecycle.StartReset(reset); break;
            case ControlInput.Fenced fenced: _meetings.TakeKeyCount(fenced.Keys); break;
            case ControlInput.Health health: _members.SetHealth(health.Node, health.State); break;
            case ControlInput.VersionSeen seen: _deltas.PullIfBehind(seen.Node, seen.Version); break;
            case ControlInput.LogFenced fenced: _shards.Of(input)?.TakeFence(fenced); break;
            case ControlInput.EpochDeclined declined: _shards.Of(input)?.DeclineEpoch(declined); break;
            case ControlInput.PrimaryMissed missed: _shards.Of(input)?.TakeMissed(missed); break;
            case ControlInput.RenewLease: _shards.Of(input)?.RenewLease(); break;
            case ControlInput.CanHost host: _announcer.MemberPorts = host.Ports; break;
            case ControlInput.KeepsRanges told: _ranges[(int)told.Kind].Configure(told); break;
            case ControlInput.RangesSynced synced: _ranges[(int)synced.Kind].Fence.TakeOwn(synced.Ranges); break;
            case ControlInput.StepDown: _group.TransferLeadership(); break;
            case ControlInput.DiskStalled disk: _local.IsDiskStalled = disk.IsStalled; break;
            case ControlInput.WallTime wall: _local.WallMs = wall.Ms; break;
            case ControlInput.Unreachable gone: _group.ReportUnreachable(gone.Address); break;
        }
    }

    /// <summary>Lets time pass to <paramref name="now"/> and settles the inputs since the last call.</summary>
    public void Tick(TimeSpan now, List<ControlEffect> effects)
    {
        _local.Begin(now, effects);
        _first.Tick();
        if (!_started)
        {
            _started = true;
            Settle(); // What was committed before the restart comes first: a sole voter is due at once.
            _members.BanRemoved();
        }

        _group.Active?.Tick(now);
        Settle();
        if (now >= _nextHousekeeping)
        {
            _nextHousekeeping = now + _local.Config.Housekeeping;
            Housekeep();
            Settle();
        }
    }

    /// <summary>Where this node stands.</summary>
    public ControlStatus Status() => new(
        _group.RoleName, _group.Term, _group.Leader(), _group.Voters(), Raft?.CommitIndex ?? Topology.Version,
        Topology.Version, _termsLed)
    {
        HasDiverged = Raft?.HasDiverged == true,
    };

    /// <summary>Applies the committed entries of the log, and discards the effects. The node must not be run.</summary>
    /// <remarks>
    /// A sole voter commits its whole log by electing itself. Unlike <see cref="Tick"/>, this proposes nothing, so the
    /// result has no version that a running node would give to another change.
    /// </remarks>
    internal Topology ReplayLog()
    {
        _local.Begin(_local.Now, []);
        _log.Drain();
        _group.Active?.Tick(_local.Now);
        _log.Drain();
        return Topology;
    }

    private void HandlePeer(PeerIdentity from, ControlMessage message)
    {
        // Only these messages cross clusters.
        var isOurs = from.Cluster == _local.Cluster && !_local.Cluster.IsNone;
        switch (message)
        {
            case ControlMessage.Offer offer: _host.TakeOffer(from, offer); break;
            case ControlMessage.Withdraw withdraw: _host.TakeWithdrawal(from, withdraw); break;
            case ControlMessage.Invite invite: _meetings.TakeInvitation(from, invite); break;
            case ControlMessage.InviteRefused refused: _meetings.TakeInviteRefused(refused); break;
            case ControlMessage.Accepted accepted: _meetings.TakeAccepted(from, accepted); break;
            case ControlMessage.Declined declined: _meetings.TakeDeclined(from, declined); break;
            case ControlMessage.Crossed crossed: _offer.SettleCrossing(crossed); break;
            case ControlMessage.Pull pull when !isOurs:
                _lifecycle.AnswerFormerMember(from, pull);
                _first.TakeCall(from);
                break;
            case var _ when isOurs: HandleMember(from, message); break;
            case ControlMessage.Raft or ControlMessage.Deltas: _first.TakeCall(from); break;
        }
    }

    private void HandleMember(PeerIdentity from, ControlMessage message)
    {
        _members.Heard(from.Node, from.Address);
        if (message is ControlMessage.Raft or ControlMessage.Propose && Topology.Find(from.Node) is null)
        {
            // Removed while it was away, and SWIM's ban keeps it from hearing so; or we have not heard of its join yet,
            // which the version tells it.
            _local.Send(from.Address, new ControlMessage.Expelled(from.Node, Topology.Version));
            if (message is ControlMessage.Propose)
            {
                return;
            }
        }

        switch (message)
        {
            case ControlMessage.Raft raft: _group.Step(from, raft.Message); break;
            case ControlMessage.Propose again when _group.IsLeader && _local.Machine.TryGetResult(again.Request, out _):
                _deltas.AnswerPull(from, again.Version); // Committed already: what it misses is the entry itself.
                break;
            case ControlMessage.Propose propose: _proposals.ProposeForPeer(from, propose); break;
            case ControlMessage.NotLeader other: _proposals.FollowHint(other); break;
            case ControlMessage.Deltas deltas: _deltas.TakeDeltas(from, deltas); break;
            case ControlMessage.Pull pull: _deltas.AnswerPull(from, pull.Version); break;
            case ControlMessage.Full full: _deltas.TakeSnapshot(from, full.Snapshot); break;
            case ControlMessage.Expelled expelled: _lifecycle.AcceptExpulsion(expelled); break;
            case ControlMessage.LeaseRequest request: _elections.TakeLeaseRequest(from, request); break;
            case ControlMessage.LeaseGrant grant: _shards.TakeLease(grant); break;
            case ControlMessage.ShardPosition told: _elections.TakePosition(from.Node, told); break;
            case ControlMessage.PrimaryMissed missed: _elections.TakeMissed(from.Node, missed); break;
            case ControlMessage.AskSaved ask: _paired.Save(from, ask.Version); break;
            case ControlMessage.Saved saved: _paired.Confirm(from.Node, saved.Version); break;
            case ControlMessage.AskSynced ask: Array.ForEach(_ranges, kind => kind.Fence.Answer(from.Address, ask.Range)); break;
            case ControlMessage.Synced synced: Array.ForEach(_ranges, kind => kind.Fence.Confirm(from.Node, synced.Range)); break;
        }
    }

    /// <summary>Raft first, since its commits are what the rest reports; then deltas, the topology, answers.</summary>
    private void Settle()
    {
        DrainRaft();
        _shards.All.ForEach(static member => member.ReportMissed());
        _elections.Decide();
        foreach (var member in _shards.All)
        {
            member.RequestLease(IsOffered);
        }

        _leases.StartRound();
        DrainRaft();
        foreach (var (to, grant) in _leases.TakeGrants())
        {
            if (Topology.MachineOf(to.Node) == _local.Id)
            {
                _shards.TakeLease(grant);
            }
            else
            {
                _local.Send(to.Address, grant);
            }
        }

        _deltas.Push();
        _paired.Ask();
        if (_publisher.IsBehind)
        {
            _shards.All.ForEach(static member => member.RememberEpoch());
            _publisher.Publish();
        }

        _local.ReleaseAnswers();
    }

    private void Housekeep()
    {
        if (_local.IsDiskStalled)
        {
            _group.TransferLeadership();
        }

        _proposals.Retry();
        _offer.Retry();
        _meetings.Retry();
        _lifecycle.ExpireReset();
        _deltas.Tick();
        _elections.ReplaceSilentPrimaries();
        _shards.All.ForEach(static member => member.RepeatReport());
        _announcer.ProposeEndpoints(IsOffered);
        if (Topology.AwaitsRaise())
        {
            _announcer.ProposeOldestLevel();
        }
        else
        {
            Plan();
        }

        _log.Compact();
        _publisher.Tick();
    }

    private void Plan()
    {
        _announcer.ProposeSettings();
        _announcer.ProposeMembers(IsOffered);
        if (_local.Now >= _plansFrom)
        {
            _voters.Tick();
            _keys.Place(IsOffered);
            _keys.MigrateReplicas();
            Array.ForEach(_ranges, ranges => ranges.Tick(IsOffered));
        }
    }

    private void DrainRaft()
    {
        if (!_log.Drain() || _group.IsLeader == _wasLeader)
        {
            return;
        }

        _wasLeader = _group.IsLeader;
        _proposals.OnLeadershipChanged();
        _voters.OnLeadershipChanged();
        _leases.OnLeadershipChanged();
        _elections.OnLeadershipChanged();
        _local.Note(_wasLeader ? ControlEvent.BecameLeader : ControlEvent.LostLeadership, $"term {Raft?.Term}");
        if (_wasLeader)
        {
            _termsLed++;
            _nextHousekeeping = _local.Now;
            var isReplicated = Topology.Shards.Any(shard => shard.ReplicaSet.Count > 1);
            _plansFrom = isReplicated ? _local.Now + PlanningDelay : _local.Now;
            _deltas.OnBecameLeader();
            _proposals.ResendAll();
        }
    }

    private void ForgetCluster()
    {
        _members.ForgetAddresses();
        _group.ForgetCluster();
        _voters.ForgetCluster();
        _shards.ForgetCluster();
        _deltas.ForgetCluster();
        _publisher.ForgetCluster();
    }
}
