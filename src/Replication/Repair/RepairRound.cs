using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Repair;

/// <summary>Schedules the anti-entropy repair of claims or points, and concludes what this node has.</summary>
/// <remarks>A pure state machine that nodes and the simulator both run. A data model names the comparisons that it
/// wants, runs each job that <see cref="Begin"/> returns, and reports it to <see cref="End"/>.</remarks>
internal sealed class RepairRound(RepairRules rules, BarrierRound barriers, Func<NodeId, bool> isUp, Prng random)
{
    /// <summary>
    /// A job with all ranges runs alone for so long after each step, so that data is not copied twice.
    /// </summary>
    public static readonly TimeSpan Exclusive = TimeSpan.FromSeconds(10);

    /// <summary>After a longer stall, peers may have taken this node for dead and written without it.</summary>
    public static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(2);

    /// <summary>A large copy does not keep other jobs waiting, and repair does not take the whole machine.</summary>
    private const int MostJobs = 2;

    private const int RestPerWork = 20;
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(10);

    /// <summary>Replaces <see cref="Exclusive"/> before a job's first step, while this node lacks a copy.</summary>
    private static readonly TimeSpan FirstStep = TimeSpan.FromSeconds(1);

    private readonly SyncPlan _plan = new(random);
    private readonly List<RepairJob> _running = [];
    private readonly Dictionary<SyncPair, (TimeSpan Until, TimeSpan Pause)> _backoffs = [];
    private Dictionary<SyncPair, RepairTarget> _targets = [];
    private Dictionary<(ulong Set, NodeId Peer), SyncPair> _pairs = [];
    private List<NodeId> _peers = [];
    private Ownership? _map;
    private TimeSpan _returnedAt;
    private TimeSpan? _observedAt;
    private TimeSpan? _repeatAt;
    private bool _lacksRoom;

    public RangeRefill Refill { get; } = new(rules.Model);

    public Promotions Promotions { get; } = new(rules, barriers);

    /// <summary>This node has what was written while it was away, as far as the running owners have it.</summary>
    public bool HasCaughtUp =>
        _map is not null && !_lacksRoom && !Refill.IsBehind && HasComparedSince(_returnedAt + (2 * rules.Settling));

    /// <summary>Jobs should follow each other at once.</summary>
    public bool IsUrgent => Refill.IsLacking || barriers.NeedsRepair;

    /// <summary>What this node lacks, as operators see it; null if it lacks nothing.</summary>
    public CopyProgress? Progress => Refill.Progress() ?? (barriers.Lag < BarrierTimes.Overdue ? null : new(
        rules.Model, $"{(long)barriers.Lag.TotalSeconds} s behind the other owners", 0, 0, 0,
        barriers.LacksQuorum ? "It reaches no majority of them. Check those nodes and the links to them." : null));

    /// <summary>Takes in the map, and the comparisons that follow from it.</summary>
    public void Follow(Ownership map, IReadOnlyList<RepairTarget> targets, TimeSpan now)
    {
        var grown = targets.Where(HasNewRanges).ToList();
        _map = map;
        _targets = targets.ToDictionary(target => target.Pair);
        _peers = [.. targets.Select(target => target.Pair.Node).Distinct()];
        _pairs = (
            from target in targets
            where !target.IsHandoff
            from set in target.Ranges.Select(range => range.Id).DefaultIfEmpty(PeerCursor.CommonSet)
            select KeyValuePair.Create((set, target.Pair.Node), target.Pair)).ToDictionary();
        _backoffs.Clear();
        _plan.Update(targets.Select(target => target.Schedule), now);
        grown.ForEach(target => _plan.Hurry(target.Pair, now));

        var learned = map.Owned.Where(range => !range.IsServedBy(map.Self)).ToList();
        Refill.Follow(
            map.Owned.Select(range => range.Id), learned.Select(range => range.Id),
            node => map.Ranges.Any(range => range.IsOwnedBy(node)));
        if (Promotions.Follow(map, now) && rules.Settling > TimeSpan.Zero)
        {
            CompareAll(now);
        }
    }

    /// <summary>
    /// Notices an absence: the start, a stall, or a disk too full for writes. Call it every second or more often.
    /// </summary>
    /// <remarks>A late call is no stall if the process has been running since <paramref name="awakeSince"/>.</remarks>
    /// <returns>Whether this node must catch up anew.</returns>
    public bool Observe(bool lacksRoom, TimeSpan now, TimeSpan? awakeSince = null)
    {
        var wasAwake = now - _observedAt <= LongestStall || awakeSince <= _observedAt;
        var wasAbsent = !wasAwake || lacksRoom != _lacksRoom;
        _observedAt = now;
        _lacksRoom = lacksRoom;
        if (wasAbsent)
        {
            Return(now);
        }

        return wasAbsent;
    }

    /// <summary>Peers may have written without this node until now.</summary>
    public void Return(TimeSpan now)
    {
        _returnedAt = now;
        barriers.IsReturning = true;
        CompareAll(now);
    }

    /// <summary>Compares everything now, and again when the writes in flight have settled.</summary>
    public void CompareAll(TimeSpan now)
    {
        Hurry(NodeId.None, now);
        _repeatAt = rules.Settling > TimeSpan.Zero ? now + (2 * rules.Settling) : null;
    }

    /// <inheritdoc cref="SyncPlan.Hurry(NodeId, TimeSpan)"/>
    public void Hurry(NodeId peer, TimeSpan now) => _plan.Hurry(peer, now);

    /// <summary>A peer is comparing with this node. A node that lacks a range does not wait for it to finish.</summary>
    public void Asked(NodeId peer, TimeSpan now)
    {
        if (!Refill.IsShort)
        {
            _plan.YieldTo(peer, now);
        }
    }

    public void Tick(TimeSpan now)
    {
        if (now >= _repeatAt)
        {
            _repeatAt = null;
            Hurry(NodeId.None, now);
        }

        Assess();
        Refill.Tick(now);
        barriers.IsReturning = barriers.IsReturning && !HasCaughtUp;
    }

    /// <summary>Nobody waits for any job, so those that run may wait for writes in flight.</summary>
    public bool MayPause(TimeSpan now) => !IsUrgent && !_plan.IsHurried(now);

    /// <inheritdoc cref="SyncPlan.NextUrgent"/>
    public TimeSpan NextUrgent(TimeSpan now)
    {
        var next = Refill.IsShort || barriers.NeedsRepair ? now : _plan.NextUrgent(now);
        return _repeatAt < next ? _repeatAt.Value : next;
    }

    /// <summary>
    /// The next job, which begins now; null if none may. Those that read barriers wait for come first.
    /// </summary>
    public RepairJob? Begin(TimeSpan now)
    {
        foreach (var pair in NeededByBarriers(now).Where(pair => MayBegin(pair, now)))
        {
            _plan.Begin(pair, now);
            return Start(pair, barriers.MarkOf(pair.Node), now);
        }

        return _plan.Begin(now, pair => (!_lacksRoom || _targets[pair].IsHandoff) && MayBegin(pair, now)) is { } due
            ? Start(due, mark: null, now)
            : null;
    }

    /// <summary>A job is over, or was broken off.</summary>
    public void End(RepairJob job, RepairResult result, TimeSpan now)
    {
        Invariant.Check(_running.Remove(job), "a repair job ends once");
        _plan.End(job.Pair, result.IsComplete, now);
        if (!job.Target.IsHandoff)
        {
            Promotions.Copied(job, result.Copied);
        }

        if (job.Mark is { } mark)
        {
            RestoreCursor(job, mark, result, now);
        }

        Assess();
        if (result.MayRest && !Refill.IsLacking)
        {
            var rest = RestPerWork * (now - job.Began);
            _plan.Postpone(job.Pair, now + (rest < LongestRest ? rest : LongestRest));
        }
    }

    /// <summary>
    /// Whether each range was compared since an instant with all serving owners that need be waited for.
    /// </summary>
    public bool HasComparedSince(TimeSpan since) => _targets.Values.All(target =>
        !target.Schedule.IsServing || _plan.IsCompared(target.Pair, since) || IsExcused(target, since));

    /// <inheritdoc cref="SyncPlan.CompleteSince"/>
    public TimeSpan? CompleteSince(NodeId peer) => _plan.CompleteSince(peer);

    /// <summary>An owner that is up may have acknowledged writes. Only a majority without it makes up for it.</summary>
    private bool IsExcused(RepairTarget target, TimeSpan since)
    {
        var peer = target.Pair.Node;
        var keepsFailing = _plan.KeepsFailing(target.Pair);
        if (keepsFailing && (!isUp(peer) || _map!.Withdrawn.Contains(peer)))
        {
            return true;
        }

        return (keepsFailing || barriers.IsSilent(peer)) && target.Ranges.All(HasMajority);

        bool HasMajority(RangeDescriptor range) =>
            2 * range.ServingNodes.Count(node => Has(range, node)) > range.Serving;

        bool Has(RangeDescriptor range, NodeId node) =>
            node == _map!.Self || (_pairs.TryGetValue((range.Id, node), out var pair) && _plan.IsCompared(pair, since));
    }

    private bool HasNewRanges(RepairTarget target)
    {
        if (!_targets.TryGetValue(target.Pair, out var before))
        {
            return false;
        }

        // A range with a target of its own is also compared when its bounds or owners change while it is learned.
        return rules.IsPerPeer
            ? target.Ranges.ExceptBy(before.Ranges.Select(range => range.Id), range => range.Id).Any()
            : target.Ranges is [var only] && !only.IsServedBy(_map!.Self) && !only.Equals(before.Ranges[0]);
    }

    /// <summary>Each node has its own order of ranges. In step, all owners would send a third the same records.</summary>
    private IEnumerable<SyncPair> NeededByBarriers(TimeSpan now) =>
        from peer in _peers
        from set in barriers.SetsToCompare(peer).OrderBy(set => set * (_map!.Self.Low | 1))
        where _pairs.ContainsKey((set, peer))
        let pair = _pairs[(set, peer)]
        where !_backoffs.TryGetValue(pair, out var backoff) || now >= backoff.Until
        select pair;

    /// <summary>A silent peer gets one job, which holds up no other.</summary>
    private bool MayBegin(SyncPair pair, TimeSpan now)
    {
        var isSilent = barriers.IsSilent(pair.Node);
        var isTaken = _running.Exists(job => job.Pair == pair || (isSilent && job.Pair.Node == pair.Node));
        if (isTaken || barriers.IsUnpolled(pair.Node))
        {
            return false;
        }

        var rivals = _running.FindAll(job => isSilent || !barriers.IsSilent(job.Pair.Node));
        return rivals.Count < MostJobs
            && !rivals.Exists(job => rules.IsPerPeer ? IsExclusive(job, now) : job.Pair.Set == pair.Set);
    }

    private bool IsExclusive(RepairJob job, TimeSpan now) =>
        now - (job.SteppedAt ?? job.Began) < (job.SteppedAt is null && Refill.IsLacking ? FirstStep : Exclusive);

    private RepairJob Start(SyncPair pair, JournalMark? mark, TimeSpan now)
    {
        var job = new RepairJob(_targets[pair], now, mark);
        Invariant.Check(mark is null || !job.Target.IsHandoff, "a handoff brings nothing, so it moves no cursor");
        _running.Add(job);
        return job;
    }

    private void RestoreCursor(RepairJob job, JournalMark mark, RepairResult result, TimeSpan now)
    {
        var isWhole = result.IsComplete && result.Refused.Count == 0;
        var ranges = result.Copied.Where(range => !result.Refused.Contains(range.Id));
        barriers.Compared(job.Pair.Node, mark, ranges, hasCommonSet: isWhole && job.Target.Ranges.Count == 0);
        var pause = _backoffs.Remove(job.Pair, out var last) ? 2 * last.Pause : SyncPlan.Backoff / 2;
        if (!isWhole)
        {
            pause = pause < BarrierTimes.Overdue ? pause : BarrierTimes.Overdue;
            _backoffs[job.Pair] = (now + pause, pause);
        }
    }

    private void Assess()
    {
        if (_map is not null && Refill.IsLacking && HasComparedSince(TimeSpan.MinValue))
        {
            Refill.Checked();
        }

        _plan.IsUrgent = Refill.IsLacking;
    }
}
