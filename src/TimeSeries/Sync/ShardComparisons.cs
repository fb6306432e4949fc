using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Sync;

/// <summary>A session with another node.</summary>
/// <param name="Pair">What it is in the plan.</param>
/// <param name="Peer">The other node.</param>
/// <param name="Session">What to ask whom.</param>
/// <param name="Began">When.</param>
public sealed record ShardComparison(SyncPair Pair, ShardNode Peer, ShardSession Session, TimeSpan Began);

/// <summary>What follows from comparisons.</summary>
public abstract record ShardOutcome
{
    private ShardOutcome()
    {
    }

    /// <summary>This node has all that a shard has, and may become an owner of it.</summary>
    public sealed record CaughtUp(int Shard) : ShardOutcome;

    /// <summary>All owners of a shard have what is here of it, and this node is none: its points may go, if they still come to this digest.</summary>
    public sealed record LetGo(int Shard, ulong Digest) : ShardOutcome;
}

/// <summary>Decides what a node compares with whom, and what follows: owners become equal, new ones are confirmed, others give away what they have.</summary>
/// <remarks>
/// Each node takes from the others what it lacks, so two are equal after one session from either end. Synchronous, one owner, <c>now</c> since any fixed instant: the driver runs the sessions.
/// </remarks>
/// <param name="random">Spreads comparisons over time.</param>
public sealed class ShardComparisons(Prng random)
{
    /// <summary>Writes get to all owners that are there within this time. What is younger is not compared: it would differ everywhere, always.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(2);

    /// <summary>A comparison has so long for itself after each of its steps: what one owner gives need not come from
    /// the next one, too.</summary>
    public static readonly TimeSpan Alone = TimeSpan.FromSeconds(10);

    /// <summary>While this node lacks a copy, a peer that has not answered yet is waited for no longer.</summary>
    private static readonly TimeSpan FirstAnswer = TimeSpan.FromSeconds(1);

    /// <summary>Comparing reads every series that was written to. With very many, routine ones are spaced out.</summary>
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(10);

    private const int RestPerWork = 20;
    private const ulong Taking = 0; // sets of the plan: each covers all shards that it is about
    private const ulong Giving = 1;

    private readonly SyncPlan _plan = new(random);
    private readonly Dictionary<SyncPair, TakenWindows> _taken = []; // looked up, never walked
    private readonly SortedDictionary<int, Joining> _joining = [];
    private readonly SortedDictionary<int, Given> _given = [];
    private readonly RangeRefill _refill = new(CopyProgress.Points);
    private readonly List<Running> _running = [];
    private SortedDictionary<NodeId, SharedShards> _shared = [];
    private ShardRouter? _map;
    private TimeSpan _since;
    private TimeSpan? _again;

    /// <summary>This node has what was written while it was away, as far as the others that are there have it.</summary>
    public bool HasCaughtUp => _map is not null && !_refill.IsBehind && _plan.IsCaughtUp(_since + (2 * Settling));

    /// <inheritdoc cref="ShardSession.UsesGroups"/>
    internal Func<bool> UsesGroups { get; init; } = static () => false;

    /// <inheritdoc cref="RangeRefill.IsLacking"/>
    internal bool IsLacking => _refill.IsLacking;

    /// <summary>Null if this node has all its shards.</summary>
    internal CopyProgress? Progress => _refill.Progress();

    /// <inheritdoc cref="SyncPlan.NextUrgent"/>
    internal TimeSpan NextUrgent(TimeSpan now) =>
        _plan.NextUrgent(now) is var next && _again is { } again && again < next ? again : next;

    /// <summary>This node was not there until now, or others may have thought so: they wrote without it.</summary>
    public void Return(TimeSpan now)
    {
        _since = now;
        CompareAll(now);
    }

    /// <summary>Takes in who keeps what.</summary>
    public void Follow(ShardRouter map, TimeSpan now)
    {
        ArgumentNullException.ThrowIfNull(map);
        if (map != _map)
        {
            Change(map, now);
        }

        if (now >= _again)
        {
            _again = null;
            _plan.Hurry(NodeId.None, now);
        }

        Assess();
        _refill.Tick(now);
    }

    /// <summary>The comparison that is due longest, which begins now; null if none is.</summary>
    /// <param name="now">For the plan.</param>
    /// <param name="clock">The time that versions are read from.</param>
    public ShardComparison? Begin(TimeSpan now, HybridTime clock)
    {
        if (_running.Exists(running => IsAlone(running, now)) || _plan.Begin(now) is not { } pair)
        {
            return null;
        }

        var shared = _shared[pair.Node];
        if (!_taken.TryGetValue(pair, out var taken))
        {
            _taken[pair] = taken = new TakenWindows();
        }

        var settled = new HybridTime(clock.PhysicalMs - (long)Settling.TotalMilliseconds, 0, clock.Node).Packed;
        var session = pair.Set == Taking
            ? new ShardSession(shared.Takes, SyncSide.Remote, settled, taken) { UsesGroups = UsesGroups() }
            : new ShardSession(shared.Gives, SyncSide.Local, ulong.MaxValue, taken) { UsesGroups = UsesGroups() };
        _running.Add(new Running(session, now));
        return new ShardComparison(pair, shared.Peer, session, now);
    }

    /// <summary>The session of a comparison has handled an answer.</summary>
    internal void Advance(ShardComparison comparison, TimeSpan now)
    {
        var (report, source) = (comparison.Session.Report, comparison.Pair.Node);
        if (_running.Find(running => running.Session == comparison.Session) is not { } running
            || report.Failure is not null)
        {
            return;
        }

        (running.Stepped, running.IsAnswered) = (now, true);
        if (comparison.Pair.Set != Taking)
        {
            return;
        }

        _refill.Advanced(report.Values - running.Values, report.Bytes - running.Bytes);
        (running.Values, running.Bytes) = (report.Values, report.Bytes);
        foreach (var (shard, size) in report.Sizes)
        {
            if (report.Complete.ContainsKey(shard))
            {
                _refill.Compared((ulong)shard, source, size.There);
            }
            else if (size.IsFarBehind)
            {
                _refill.Lacks((ulong)shard, source, size.There, size.Here);
            }
        }
    }

    /// <summary>A comparison is over, or was broken off. Outcomes come again with later ones until the map, or what is here, has changed.</summary>
    public IReadOnlyList<ShardOutcome> End(ShardComparison comparison, TimeSpan now)
    {
        ArgumentNullException.ThrowIfNull(comparison);
        var (pair, report) = (comparison.Pair, comparison.Session.Report);
        var isComplete = report.Failure is null && comparison.Session.Next() is null;
        Account(comparison, isComplete, now);
        _plan.End(pair, isComplete, now);
        _running.RemoveAll(running => running.Session == comparison.Session);
        Assess();
        if (pair.Set == Taking && !_refill.IsLacking && report.Batches == 0)
        {
            var rest = RestPerWork * (now - comparison.Began);
            _plan.Postpone(pair, now + (rest < LongestRest ? rest : LongestRest));
        }

        return !_shared.TryGetValue(pair.Node, out var shared) ? []
            : pair.Set == Taking ? [.. Taken(shared, pair.Node, report, isComplete, comparison.Began)]
            : [.. Gave(shared, pair.Node, report)];
    }

    /// <summary>Another node asks for what is here. A node that lacks a shard does not wait for it.</summary>
    public void Asked(NodeId node, TimeSpan now)
    {
        if (!_refill.IsShort)
        {
            _plan.YieldTo(node, now);
        }
    }

    /// <summary>What was refused may be taken now: types of fields or limits have changed.</summary>
    public void Forget()
    {
        foreach (var taken in _taken)
        {
            taken.Value.Clear();
        }
    }

    private bool IsAlone(Running running, TimeSpan now) =>
        now - running.Stepped < (running.IsAnswered || !_refill.IsLacking ? Alone : FirstAnswer);

    private void Account(ShardComparison comparison, bool isComplete, TimeSpan now)
    {
        var (pair, report) = (comparison.Pair, comparison.Session.Report);
        Advance(comparison, now);
        if (report.Failure is { } failure)
        {
            _refill.Failed(comparison.Peer.Name, failure);
        }
        else if (isComplete && pair.Set == Taking)
        {
            // The peer may have lost, since an earlier session, all its points of a shard.
            foreach (var shard in _map!.Shards.Where(shard => comparison.Session.Has(shard.Id)))
            {
                _refill.Compared((ulong)shard.Id, pair.Node, report.Sizes.GetValueOrDefault(shard.Id).There);
            }
        }
    }

    private void Assess()
    {
        if (_plan.IsCaughtUp(TimeSpan.MinValue))
        {
            _refill.Checked();
        }

        _plan.IsUrgent = _refill.IsLacking;
    }

    private void Change(ShardRouter map, TimeSpan now)
    {
        var shared = SharedShards.Of(map);
        foreach (var pair in _taken.Keys.Where(pair => !IsSame(_shared, shared, pair)).ToList())
        {
            // What was taken may have gone with a shard, and come back with it.
            _taken.Remove(pair);
        }

        // New owners are confirmed shard by shard: the first of these comparisons must not be the only one for half a minute.
        var more = shared.Keys.Where(node => _shared.TryGetValue(node, out var before) && !(before.Takes.IsSupersetOf(shared[node].Takes) && before.Gives.IsSupersetOf(shared[node].Gives))).ToList();
        _given.Clear();
        (_map, _shared) = (map, shared);
        _plan.Update(_shared.Values.SelectMany(Targets), now);
        more.ForEach(node => _plan.Hurry(node, now));
        var joining = map.Shards.Where(shard => shard.Joining.Contains(map.Self)).ToDictionary(shard => shard.Id);
        _refill.Follow(
            map.LocalShards.Select(shard => shard.Id).Concat(joining.Keys).Select(shard => (ulong)shard),
            joining.Keys.Select(shard => (ulong)shard), shared.ContainsKey);
        foreach (var ended in _joining.Keys.Where(shard => !joining.ContainsKey(shard)).ToList())
        {
            _joining.Remove(ended);
        }

        foreach (var shard in joining.Keys.Where(shard => !_joining.ContainsKey(shard)).Order())
        {
            _joining.Add(shard, new Joining(now + (2 * Settling), []));
            CompareAll(now);
        }
    }

    private static bool IsSame(SortedDictionary<NodeId, SharedShards> before, SortedDictionary<NodeId, SharedShards> after, SyncPair pair) =>
        after.TryGetValue(pair.Node, out var shared) && before[pair.Node] is var known
        && (pair.Set == Taking ? shared.Takes.SetEquals(known.Takes) : shared.Gives.SetEquals(known.Gives));

    /// <summary>Now, for what there is; and once more when everything has settled that was under way meanwhile.</summary>
    internal void CompareAll(TimeSpan now)
    {
        _plan.Hurry(NodeId.None, now);
        _again = now + (2 * Settling);
    }

    private static IEnumerable<SyncTarget> Targets(SharedShards shared)
    {
        if (shared.Takes.Count > 0)
        {
            yield return new SyncTarget(new SyncPair(Taking, shared.Peer.Id), IsServing: true);
        }

        if (shared.Gives.Count > 0)
        {
            yield return new SyncTarget(new SyncPair(Giving, shared.Peer.Id), IsServing: false);
        }
    }

    /// <summary>A write that was acknowledged is on a majority of the owners, so whoever has taken from all but a minority has it.</summary>
    private IEnumerable<ShardOutcome> Taken(SharedShards shared, NodeId node, ShardReport report, bool isComplete, TimeSpan began)
    {
        foreach (var (shard, joining) in _joining)
        {
            if (began >= joining.Since && shared.Takes.Contains(shard) && (isComplete || report.Complete.ContainsKey(shard)))
            {
                joining.From.Add(node);
            }

            var owners = _map!.Shards[shard].Owners;
            if (owners.Count(joining.From.Contains) >= owners.Count - (owners.Count / 2))
            {
                yield return new ShardOutcome.CaughtUp(shard);
            }
        }
    }

    private IEnumerable<ShardOutcome> Gave(SharedShards shared, NodeId node, ShardReport report)
    {
        foreach (var (shard, digest) in report.Complete.Where(complete => shared.Gives.Contains(complete.Key) && !report.Refusing.Contains(complete.Key)))
        {
            if (!_given.TryGetValue(shard, out var given) || given.Digest != digest)
            {
                _given[shard] = given = new Given(digest, []);
            }

            given.To.Add(node);
            if (_map!.Shards[shard].Owners.All(given.To.Contains))
            {
                yield return new ShardOutcome.LetGo(shard, digest);
            }
        }
    }

    /// <summary>A comparison under way, and what it had brought at its last step.</summary>
    private sealed class Running(ShardSession session, TimeSpan began)
    {
        public ShardSession Session => session;

        public TimeSpan Stepped { get; set; } = began;

        public bool IsAnswered { get; set; }

        public long Values { get; set; }

        public long Bytes { get; set; }
    }

    /// <param name="Since">Sessions from then on have what was written by nodes that did not know of this one yet.</param>
    /// <param name="From">Owners that all was taken from.</param>
    private sealed record Joining(TimeSpan Since, SortedSet<NodeId> From);

    /// <param name="Digest">Of what is here.</param>
    /// <param name="To">Owners that have it.</param>
    private sealed record Given(ulong Digest, SortedSet<NodeId> To);
}
