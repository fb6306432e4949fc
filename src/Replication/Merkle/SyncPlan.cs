using Trefoil.Primitives;

namespace Trefoil.Replication.Merkle;

/// <summary>One comparison: a set that this node keeps, with another node.</summary>
/// <param name="Set">Which set.</param>
/// <param name="Node">With whom.</param>
internal readonly record struct SyncPair(ulong Set, NodeId Node);

/// <summary>A comparison that there should be now and then.</summary>
/// <param name="Pair">What, with whom.</param>
/// <param name="IsServing">The other node has everything, so this one has not caught up without it.</param>
internal readonly record struct SyncTarget(SyncPair Pair, bool IsServing)
{
    /// <summary>
    /// Every node has this set, so changes also arrive through third nodes. All such targets share the routine
    /// comparisons of two, which keeps a node's work independent of the cluster's size.
    /// </summary>
    internal bool IsGossiped { get; init; }
}

/// <summary>Which sets are compared with whom, and when: at once after a change of owners or a peer's return, else now and then.</summary>
/// <remarks>Synchronous, one owner, <c>now</c> since any fixed instant. A comparison of equal sets is one question, so "now and then" costs little.</remarks>
/// <param name="random">Spreads comparisons over time.</param>
/// <param name="interval">Between two comparisons of equal sets; null: <see cref="Interval"/>.</param>
internal sealed class SyncPlan(Prng random, TimeSpan? interval = null)
{
    /// <summary>Between two comparisons of a set with one node while nothing has happened, at least; half as much again at most.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>After a comparison that failed, doubled each time up to <see cref="Interval"/>.</summary>
    public static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    /// <summary>A node that asked for something may ask for more within this time.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromSeconds(1);

    /// <summary>Failures in a row after which a comparison is no longer expected to succeed soon.</summary>
    private const int MaxFailures = 4;

    private readonly TimeSpan _interval = interval ?? Interval;
    private readonly SortedDictionary<SyncPair, Entry> _entries = new(Comparer<SyncPair>.Create(
        (left, right) => left.Set != right.Set ? left.Set.CompareTo(right.Set) : left.Node.CompareTo(right.Node)));

    private int _gossiped;

    /// <summary>Comparisons that there are.</summary>
    public int Count => _entries.Count;

    /// <summary>This node may lack a copy, so it retries after <see cref="Backoff"/> however often it failed.</summary>
    internal bool IsUrgent { get; set; }

    /// <summary>Takes in what is to be compared: with nodes that are there. What is new begins at once.</summary>
    public void Update(IEnumerable<SyncTarget> targets, TimeSpan now)
    {
        var wanted = new HashSet<SyncPair>(); // asked, never walked
        _gossiped = 0;
        foreach (var target in targets)
        {
            wanted.Add(target.Pair);
            if (!_entries.TryGetValue(target.Pair, out var entry))
            {
                _entries[target.Pair] = entry = new Entry { Due = now };
            }

            // A target that must be compared regularly from now on does not wait for its former turn.
            entry.Due = entry.IsGossiped && !target.IsGossiped && entry.Due > now ? now : entry.Due;
            (entry.IsServing, entry.IsGossiped) = (target.IsServing, target.IsGossiped);
            _gossiped += target.IsGossiped ? 1 : 0;
        }

        foreach (var gone in _entries.Keys.Where(pair => !wanted.Contains(pair)).ToList())
        {
            _entries.Remove(gone);
        }
    }

    /// <summary>The comparison that is due longest, which begins now; null if none is.</summary>
    public SyncPair? Begin(TimeSpan now) => Begin(now, static _ => true);

    /// <summary>The same, among the comparisons that may begin.</summary>
    internal SyncPair? Begin(TimeSpan now, Predicate<SyncPair> mayBegin)
    {
        SyncPair? next = null;
        var due = now;
        foreach (var (pair, entry) in _entries)
        {
            if (!entry.IsUnderWay && entry.Due <= due && (next is null || entry.Due < due) && mayBegin(pair))
            {
                (next, due) = (pair, entry.Due);
            }
        }

        if (next is { } found)
        {
            Begin(found, now);
        }

        return next;
    }

    /// <summary>A comparison begins now, whether it is due or not.</summary>
    internal void Begin(SyncPair pair, TimeSpan now) => (_entries[pair].IsUnderWay, _entries[pair].Began) = (true, now);

    /// <summary>A comparison is over.</summary>
    /// <param name="pair">Which.</param>
    /// <param name="isComplete">What the other had when it began is here now, and the other way round.</param>
    /// <param name="now">When.</param>
    public void End(SyncPair pair, bool isComplete, TimeSpan now)
    {
        // A comparison may outlive its entry. The entry of a node that has returned since is still due.
        if (!_entries.TryGetValue(pair, out var entry) || !entry.IsUnderWay)
        {
            return;
        }

        entry.IsUnderWay = false;
        CountFailure(entry, isComplete, now);
        entry.CompleteSince = isComplete ? entry.Began : entry.CompleteSince;
        var pause = isComplete ? _interval : IsUrgent ? Backoff : PauseAfter(entry.Failures);
        var spread = entry.IsGossiped && _gossiped > 2 && pause >= _interval ? (1.25 * _gossiped) - 2
            : isComplete ? 0.5 : 0;
        entry.Due = entry.IsWanted ? now
            : now + (pause < _interval ? pause : _interval) + (_interval * spread * random.Fraction());
        entry.IsRoutine = isComplete && !entry.IsWanted;
        entry.IsWanted = false;
    }

    /// <summary>The next comparison of a pair comes no sooner, if it is a routine one.</summary>
    internal void Postpone(SyncPair pair, TimeSpan until)
    {
        if (_entries.TryGetValue(pair, out var entry) && entry.IsRoutine && entry.Due < until)
        {
            entry.Due = until;
        }
    }

    /// <summary>A node missed something, or all are to be compared now (<see cref="NodeId.None"/>).</summary>
    public void Hurry(NodeId node, TimeSpan now)
    {
        foreach (var pair in _entries.Keys.Where(pair => node.IsNone || pair.Node == node))
        {
            Hurry(pair, now);
        }
    }

    internal void Hurry(SyncPair pair, TimeSpan now)
    {
        var entry = _entries[pair];
        entry.IsWanted = entry.IsUnderWay;
        entry.IsRoutine = false;
        entry.Due = entry.Due < now ? entry.Due : now;
    }

    /// <summary>A node asks for this one's sets: it is there, and has the word until it has asked nothing for <see cref="Turn"/>.</summary>
    /// <remarks>From both ends at once each would send what the other one has. Two that begin at the same moment do, which costs twice and does no harm.</remarks>
    public void YieldTo(NodeId node, TimeSpan now)
    {
        foreach (var (pair, entry) in _entries)
        {
            if (pair.Node == node && !entry.IsUnderWay && (entry.Failures > 0 || entry.Due < now + Turn))
            {
                entry.Due = now + Turn;
            }
        }
    }

    /// <summary>True once every set has been compared, since an instant, with each node that has everything; those that do not answer are not waited for.</summary>
    public bool IsCaughtUp(TimeSpan since) =>
        _entries.All(entry => !entry.Value.IsServing || IsCompared(entry.Key, since) || KeepsFailing(entry.Key));

    internal bool IsCompared(SyncPair pair, TimeSpan since) => _entries[pair].CompleteSince >= since;

    internal bool KeepsFailing(SyncPair pair) => _entries[pair].Failures >= MaxFailures;

    /// <summary>When the plan next needs prompt attention, unless it changes.</summary>
    /// <remarks>Nobody waits for the start or the end of a routine comparison, so it counts only while it is overdue.</remarks>
    internal TimeSpan NextUrgent(TimeSpan now)
    {
        var next = TimeSpan.MaxValue;
        foreach (var entry in _entries.Values)
        {
            if (entry.Due < next && (!entry.IsRoutine || (!entry.IsUnderWay && entry.Due <= now)))
            {
                next = entry.Due; // in the past while it is under way
            }
        }

        return next;
    }

    /// <summary>Whether a comparison that is not a routine one is due or under way.</summary>
    internal bool IsHurried(TimeSpan now) =>
        _entries.Values.Any(entry => !entry.IsRoutine && (entry.IsUnderWay || entry.Due <= now));

    /// <summary>A node has everything that was here at this instant; null until each set was compared with it.</summary>
    internal TimeSpan? CompleteSince(NodeId node)
    {
        var times = _entries.Where(entry => entry.Key.Node == node).Select(entry => entry.Value.CompleteSince).ToList();
        return times.Contains(null) ? null : times.Min();
    }

    private static TimeSpan PauseAfter(int failures) => Backoff * (1 << Math.Min(failures, 7));

    /// <summary>Urgent retries count no faster than usual ones, so that a node is waited for just as long.</summary>
    private void CountFailure(Entry entry, bool isComplete, TimeSpan now)
    {
        if (isComplete)
        {
            entry.Failures = 0;
        }
        else if (!IsUrgent || entry.Failures == 0 || now >= entry.Failed + PauseAfter(entry.Failures))
        {
            (entry.Failures, entry.Failed) = (entry.Failures + 1, now);
        }
    }

    private sealed class Entry
    {
        public TimeSpan Due { get; set; }

        public TimeSpan Began { get; set; }

        /// <summary>When the last comparison that went well began.</summary>
        public TimeSpan? CompleteSince { get; set; }

        public int Failures { get; set; }

        /// <summary>When the last failure was counted.</summary>
        public TimeSpan Failed { get; set; }

        public bool IsUnderWay { get; set; }

        /// <summary>It is to begin again as soon as it is over.</summary>
        public bool IsWanted { get; set; }

        /// <summary>The last comparison went well, and nothing has called for another.</summary>
        public bool IsRoutine { get; set; }

        public bool IsServing { get; set; }

        public bool IsGossiped { get; set; }
    }
}
