using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <summary>One node's part in its shard: ships its log as primary, follows another's as replica, and knows when neither is right.</summary>
/// <remarks>
/// <para>A pure, synchronous core with one owner. <see cref="Handle"/> takes inputs, <see cref="Tick"/> lets time pass and settles
/// what the inputs have caused; both append effects to be performed in list order. Call Tick after each batch of inputs: the batch
/// becomes one commit and one acknowledgement. <c>now</c> is the time since start and never goes backwards.</para>
/// <para>The topology drives everything: a view (<see cref="ReplicaInput.ShardChanged"/>) makes this node primary, replica or fenced.
/// The log is called directly, since what may be said next depends on what it holds.</para>
/// </remarks>
internal sealed partial class ReplicaNode
{
    private readonly ReplicationConfig _config;
    private readonly IReplicatedLog _log;
    private readonly OwnCopy _own;
    private readonly Promises _promises;
    private ByteWriter _writer = new(4096);
    private TimeSpan _now;
    private TimeSpan _nextHousekeeping;
    private ClusterId _cluster;
    private ShardView? _view;
    private ReplicationMode _wanted;
    private ulong _version;
    private bool _started;
    private ulong _floor;
    private ulong _electionSeen;
    private ulong _leasedEpoch;
    private ReplicaInput.ShardChanged? _promotion; // waits for its lease
    private bool _fenced;
    private ulong _lastNumber;
    private ulong _dropped;
    private long _malformed;
    private SyncCounts _syncs;
    private (ulong Lsn, TimeSpan NextAt) _urgentMark;
    private ulong _knownAcked; // this log's records up to here were acknowledged, in whichever epoch

    /// <summary>Starts as a follower of nobody: whatever it was before, the first view says what it is now.</summary>
    public ReplicaNode(NodeId self, ReplicationConfig config, IReplicatedLog log, TimeSpan now)
    {
        (Self, _config, _log, _now) = (self, config, log, now);
        _lastNumber = ((ulong)config.Incarnation << 32) | config.FirstNumber;
        _own = new OwnCopy(log, config.Ack);
        _promises = new Promises(self, now);
        _log.Follow();
    }

    /// <summary>Who this is.</summary>
    public NodeId Self { get; }

    /// <summary>When <see cref="Tick"/> next has something to do.</summary>
    public TimeSpan Deadline =>
        _view is null ? TimeSpan.MaxValue
        : _view.IsElecting && _promises.Bind(_view, _now) && _promises.KeptUntil < _nextHousekeeping
            ? _promises.KeptUntil
        : _lead?.HandOver is { Proposed: false } going && going.StableSince + _config.HandOverSettle < _nextHousekeeping
            ? Later(going.StableSince + _config.HandOverSettle, _now + TimeSpan.FromMilliseconds(1))
        : _lead is null ? _nextHousekeeping
        : Earlier(_nextHousekeeping, Earlier(_lead.Batching.Deadline, _lead.Confirmation.Deadline));

    /// <summary>
    /// Until when a driver may sleep if no input comes. A steady replica does its housekeeping when a heartbeat
    /// arrives, so it needs a timer only to notice silence.
    /// </summary>
    internal TimeSpan WakesAt =>
        _follow is { IsRefused: false, LastHeard: { } heard } && IsSteady && _asking is null && _promotion is null
            ? Later(Deadline, heard + Earlier(FailoverTimes.Silence, _config.LinkTimeout))
            : Deadline;

    /// <summary>
    /// A primary that serves, with no hand-over, snapshot or change of its set under way, or a replica that takes records.
    /// Before the <see cref="Deadline"/>, a tick then only ships and acknowledges: it touches neither the disk nor a slot.
    /// </summary>
    internal bool IsSteady => _follow is not null ? _follow.Linked && !_uncommitted
        : _lead is { Serving: true, HandOver: null, Transfers.Count: 0, Proposals.Count: 0 } lead
            && !lead.Followers.Exists(static follower => follower.State == FollowerState.WaitSnapshot);

    /// <summary>A replica of a known primary: each tick reports all that the inputs before it appended.</summary>
    internal bool IsFollowing => _follow is not null;

    /// <summary>The core that takes this one's place when a hard reset has given the node another id.</summary>
    /// <remarks>The log is the same, and so is a snapshot that it is installing: an epoch begun before that has ended would be overwritten by it.</remarks>
    public ReplicaNode As(NodeId self) =>
        new(self, _config, _log, _now) { _installing = _installing, _lastNumber = _lastNumber };

    /// <summary>Takes one input. Call <see cref="Tick"/> after each batch of them.</summary>
    public void Handle(TimeSpan now, ReplicaInput input, List<ReplicaEffect> effects)
    {
        _now = Later(now, _now);
        switch (input)
        {
            case ReplicaInput.ShardChanged changed:
                ChangeView(changed, effects);
                break;
            case ReplicaInput.Leased leased:
                _leasedEpoch = leased.Epoch;
                if (_promotion is { } promotion)
                {
                    ChangeView(promotion, effects);
                }

                break;
            case ReplicaInput.Peer peer:
                HandlePeer(peer.From, peer.Message, effects);
                break;
            case ReplicaInput.Installed installed:
                FinishInstall(installed, effects);
                break;
            case ReplicaInput.Unreachable gone:
                ReportUnreachable(gone.Node, effects);
                break;
            case ReplicaInput.ProposalRefused refused:
                TakeRefusal(refused, effects);
                break;
            case ReplicaInput.HandOverAsked asked:
                AskHandOver(asked, effects);
                break;
            case ReplicaInput.CopiesAwaited:
                _lead?.Batching.AllNeededUntil = _now + ReplicaInput.CopiesAwaited.Duration;
                break;
            case ReplicaInput.HeartbeatAwaited when _lead is { } lead:
                Confirm(lead, effects);
                break;
            case ReplicaInput.Settings settings:
                _own.Ack = settings.Ack;
                _promises.AreOn = _config.UsesPromises;
                SettleOwnCopy();
                break;
        }
    }

    /// <summary>Lets time pass to <paramref name="now"/> and settles everything that the inputs since the last call caused.</summary>
    public void Tick(TimeSpan now, List<ReplicaEffect> effects)
    {
        _now = Later(now, _now);
        var due = _now >= _nextHousekeeping;
        if (due)
        {
            _nextHousekeeping = _now + _config.Housekeeping;
            SettleOwnCopy();
        }

        if (_view is { IsElecting: true })
        {
            _fenced = _installing is null && _log.MakeDurable() && !_promises.Bind(_view, _now);
        }

        Invariant.Check(_lead is null || _follow is null, "a member is never primary and replica at once");
        if (_lead is { } lead)
        {
            SettleLeading(lead, due, effects);
        }

        if (_follow is { } follow)
        {
            SettleFollowing(follow, due, effects);
        }

        if (due)
        {
            RetryAsking(effects);
        }

        KeepLog(due);
    }

    /// <summary>A replica whose whole log is acknowledged stores that at once, but only once per housekeeping.</summary>
    private void KeepLog(bool due)
    {
        var isNews = _follow is not null && _knownAcked == _log.LastLsn && _knownAcked != _urgentMark.Lsn;
        var isUrgent = isNews && _now >= _urgentMark.NextAt;
        _urgentMark = isUrgent ? (_knownAcked, _now + _config.Housekeeping) : _urgentMark;
        if (due || isUrgent)
        {
            var isMarked = _view is { Members.Count: > 1 };
            var commit = isMarked ? CommitMark.Of(_cluster, _view!.Id, _knownAcked) : default;
            _log.Recovery.Keep(Needs() with { Commit = commit, IsCommitUrgent = isUrgent });
        }
    }

    private void HandlePeer(NodeId from, ReplicaMessage message, List<ReplicaEffect> effects)
    {
        if (_view is not { } view || from == Self)
        {
            return;
        }

        if (message.Epoch < view.Epoch && message is ReplicaMessage.Records or ReplicaMessage.Heartbeat or ReplicaMessage.SnapshotPart)
        {
            effects.Add(new ReplicaEffect.Send(from, new ReplicaMessage.Refused(view.Epoch)));
            return;
        }

        if (message is ReplicaMessage.HandOverRequest request)
        {
            AnswerRequest(from, request, effects);
            return;
        }

        if (_lead is { } lead && lead.Find(from) is { } follower)
        {
            HandleFollower(lead, follower, message, effects);
        }
        else if (_follow is { } follow && from == follow.Primary && message.Epoch == follow.Epoch)
        {
            HandlePrimary(follow, message, effects);
        }
    }

    /// <summary>What this node is from now on. The log is brought to rest first, so that a position read afterwards stays true.</summary>
    private void ChangeView(ReplicaInput.ShardChanged changed, List<ReplicaEffect> effects)
    {
        var other = !_started || changed.Cluster != _cluster;
        if (!other && changed.Version < _version)
        {
            return;
        }

        _promotion = !other && LacksLeaseFor(changed.Shard) ? changed : null;
        if (_promotion is not null)
        {
            return;
        }

        CommitReceived();
        if (other)
        {
            Depose("the node is in another cluster", effects);
            StopFollowing();
        }

        var before = other ? null : _view;
        _knownAcked = before?.Id == changed.Shard?.Id ? _knownAcked : 0;
        (_cluster, _view, _wanted, _version) = (changed.Cluster, changed.Shard, changed.Wanted, changed.Version);
        if (other)
        {
            // An epoch known at the start may have been begun by an earlier process, and part of it lost with the power. Not one that
            // still elects: a winner's topology is durable before it begins, and its log was when it told its position.
            _floor = _view is null ? 0 : _view.IsElecting ? _view.Epoch - 1 : _view.Epoch;
            (_started, _electionSeen) = (true, 0);
        }

        if (_view is not { IsElecting: false } view)
        {
            _electionSeen = _view?.Epoch ?? _electionSeen;
            Depose(_view is null ? "the node is in no shard" : $"election {_view.Epoch} has begun", effects);
            StopFollowing();
            if (_view is not null && before?.Epoch != _view.Epoch)
            {
                Note(ReplicaEvent.Fenced, $"epoch {_view.Epoch}", effects);
            }
        }
        else if (view.Primary == Self)
        {
            StopFollowing();
            Lead(view, before, effects);
        }
        else
        {
            Depose($"{view.Primary} is the primary of epoch {view.Epoch}", effects);
            Follow(view, effects);
        }

        _fenced = false;
        ConcludeHandOver(effects);
        _nextHousekeeping = _now;
    }

    /// <summary>
    /// An epoch is begun by the process that was elected, once: the position on which it was chosen must be this process's, and a second
    /// beginning would give one epoch two contents. The log is asked too: who lost its copy of the topology may see an election again that it has won.
    /// </summary>
    /// <remarks>
    /// Half a copy serves nobody. In a vacant shard (<see cref="ShardView.IsVacant"/>) nobody can complete it either, and it is let go of
    /// (<see cref="IReplicatedLog.BeginEpoch"/>). No slot loses its last holder by that: half a copy was never counted for a record, so whoever sent it, and the
    /// replica set, held all that it has. If they die, the slots stay with this shard through elections, force and recovery, and a shard with slots is
    /// not vacant. They leave it only to an owner that has their keys, or because an operator gave them up: by CLUSTER DELSLOTS, or by removing their owner,
    /// which CLUSTER FORGET refuses while it has replicas, and which leaves that owner its own disk.
    /// </remarks>
    private bool MayBegin(ShardView view) =>
        view.Epoch > _floor && _electionSeen == view.Epoch && _installing is null && (IsWhole || view.IsVacant) && _log.History.LastEpoch(_cluster) < view.Epoch;

    /// <summary>
    /// The news of a promotion can arrive after a later election. A lease shows that the epoch is still current. A stale
    /// epoch's first record would make this log diverge, which costs a rewind.
    /// </summary>
    private bool LacksLeaseFor(ShardView? view) =>
        _config.BeginsUnderLease && _view is { IsElecting: true } && view is { IsElecting: false }
        && view.Primary == Self && view.Epoch == _view.Epoch && view.Epoch != _leasedEpoch;

    /// <summary>A replica keeps records for absent members too, since it may be their next primary.</summary>
    private LogNeeds Needs()
    {
        if (_view is not { Members.Count: > 1 } view)
        {
            return LogNeeds.None;
        }

        var acknowledged = view.Mode == ReplicationMode.Asynchronous ? ulong.MaxValue : _knownAcked;
        if (_lead is not { } lead)
        {
            var isAnyAbsent = view.ReplicaSet.Count + view.Standbys.Count < view.Members.Count || view.IsElecting;
            return new LogNeeds(isAnyAbsent ? 0 : ulong.MaxValue, ulong.MaxValue, acknowledged);
        }

        var (absent, connected) = (ulong.MaxValue, ulong.MaxValue);
        foreach (var follower in lead.Followers)
        {
            var needed = follower.OldestNeeded;
            var isConnected = follower.Session != NoSession && _now - follower.LastHeard < _config.StreamTimeout;
            absent = Math.Min(absent, needed);
            connected = isConnected ? Math.Min(connected, needed) : connected;
        }

        return new LogNeeds(absent, connected, acknowledged);
    }

    private void SettleOwnCopy() => _own.Settle(_cluster, _view, _lead is not null, _installing is null ? _follow : null);

    /// <summary>What is here is a state that the log was in.</summary>
    private bool IsWhole => _log.ConsistentLsn <= _log.LastLsn;

    private ulong NextNumber() => ++_lastNumber;

    /// <summary>Counts a message that no correct peer sends. It is logged each time that the count has doubled.</summary>
    private void Refuse(string what, List<ReplicaEffect> effects)
    {
        if (long.IsPow2(++_malformed))
        {
            Note(ReplicaEvent.Malformed, what, effects);
        }
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan Earlier(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static void Note(ReplicaEvent what, string detail, List<ReplicaEffect> effects) =>
        effects.Add(new ReplicaEffect.Note(what, detail));
}
