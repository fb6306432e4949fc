using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Replication.Repair;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Sync;

/// <summary>A session with another node.</summary>
/// <param name="Pair">What it is in the plan.</param>
/// <param name="Peer">The other node.</param>
/// <param name="Session">What to ask whom.</param>
/// <param name="Began">When.</param>
internal sealed record ShardComparison(SyncPair Pair, ShardNode Peer, ShardSession Session, TimeSpan Began)
{
    /// <summary>Reads may be waiting for it.</summary>
    internal bool IsForBarriers { get; init; }
}

/// <summary>What follows from comparisons.</summary>
internal abstract record ShardOutcome
{
    private ShardOutcome()
    {
    }

    /// <summary>All owners of a shard have what is here of it, and this node is none: its points may go, if they still come to this digest.</summary>
    public sealed record LetGo(int Shard, ulong Digest) : ShardOutcome;
}

/// <summary>
/// The anti-entropy repair of points: makes a <see cref="ShardSession"/> for each job of the repair round.
/// </summary>
/// <remarks>Each node takes from the others what it lacks, so two are equal after one session from either end.
/// Synchronous, with one owner, who runs the sessions. <c>now</c> counts from any fixed instant.</remarks>
internal sealed class ShardComparisons
{
    /// <summary>
    /// Writes get to all owners that are there within this time. Routine comparisons ignore younger ones.
    /// </summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(2);

    /// <summary>A comparison has so long for itself after each of its steps: what one owner gives need not come from
    /// the next one, too.</summary>
    public static readonly TimeSpan Alone = RepairRound.Exclusive;

    private const ulong Taking = 0; // sets of the plan: each covers all shards that it is about
    private const ulong Giving = 1;

    /// <summary>Half of the owners include one of every majority.</summary>
    private static readonly RepairRules Rules =
        new(CopyProgress.Points, static owners => owners - (owners / 2)) { Settling = Settling, IsPerPeer = true };

    private readonly Dictionary<SyncPair, TakenWindows> _taken = [];
    private readonly Dictionary<ShardSession, Running> _running = [];
    private Handoffs<ulong> _handoffs = new();
    private SortedDictionary<NodeId, SharedShards> _shared = [];
    private ShardRouter? _map;

    public ShardComparisons(Prng random, BarrierRound barriers, Func<NodeId, bool> isUp) =>
        Round = new(Rules, barriers, isUp, random);

    /// <summary>This node has what was written while it was away, as far as the others that are there have it.</summary>
    public bool HasCaughtUp => Round.HasCaughtUp;

    internal RepairRound Round { get; }

    /// <summary>This node was not there until now, or others may have thought so: they wrote without it.</summary>
    public void Return(TimeSpan now) => Round.Return(now);

    /// <summary>Takes in who keeps what.</summary>
    public void Follow(ShardRouter map, TimeSpan now)
    {
        if (map != _map)
        {
            Change(map, now);
        }

        Round.Tick(now);
    }

    /// <summary>The comparison that is due longest, which begins now; null if none is.</summary>
    /// <param name="now">For the plan.</param>
    /// <param name="clock">The time that versions are read from.</param>
    public ShardComparison? Begin(TimeSpan now, HybridTime clock)
    {
        if (Round.Begin(now) is not { } job)
        {
            return null;
        }

        var shared = _shared[job.Pair.Node];
        if (!_taken.TryGetValue(job.Pair, out var taken))
        {
            _taken[job.Pair] = taken = new TakenWindows();
        }

        var settled = new HybridTime(clock.PhysicalMs - (long)Settling.TotalMilliseconds, 0, clock.Node).Packed;
        var through = job.Mark is null ? settled : ulong.MaxValue;
        var session = job.Target.IsHandoff
            ? new ShardSession(shared.Gives, SyncSide.Local, ulong.MaxValue, taken) { Addressee = shared.Peer.Id }
            : new ShardSession(shared.Takes, SyncSide.Remote, through, taken);
        _running[session] = new(job, Values: 0, Bytes: 0);
        return new ShardComparison(job.Pair, shared.Peer, session, now) { IsForBarriers = job.Mark is not null };
    }

    /// <summary>Another node asks for what is here. A node that lacks a shard does not wait for it.</summary>
    public void Asked(NodeId node, TimeSpan now) => Round.Asked(node, now);

    /// <summary>What was refused may be taken now: types of fields or limits have changed.</summary>
    public void Forget()
    {
        foreach (var taken in _taken)
        {
            taken.Value.Clear();
        }
    }

    /// <summary>The session of a comparison has handled an answer.</summary>
    internal void Advance(ShardComparison comparison, TimeSpan now)
    {
        var (report, source) = (comparison.Session.Report, comparison.Pair.Node);
        if (!_running.TryGetValue(comparison.Session, out var running) || report.Failure is not null)
        {
            return;
        }

        running.Job.SteppedAt = now;
        if (running.Job.Target.IsHandoff)
        {
            return;
        }

        Round.Refill.Advanced(report.Values - running.Values, report.Bytes - running.Bytes);
        _running[comparison.Session] = running with { Values = report.Values, Bytes = report.Bytes };
        foreach (var (shard, size) in report.Sizes)
        {
            if (report.Complete.ContainsKey(shard))
            {
                Round.Refill.Compared(RangeOf(shard).Id, source, size.There);
            }
            else if (size.IsFarBehind)
            {
                Round.Refill.Lacks(RangeOf(shard).Id, source, size.There, size.Here);
            }
        }
    }

    /// <summary>A comparison is over, or was broken off. Outcomes come again until the map or store changes.</summary>
    internal List<ShardOutcome> Finish(ShardComparison comparison, TimeSpan now)
    {
        Advance(comparison, now);
        if (!_running.Remove(comparison.Session, out var running))
        {
            return [];
        }

        var (job, report) = (running.Job, comparison.Session.Report);
        var isComplete = report.Failure is null && comparison.Session.Next() is null;
        var copied = job.Target.Ranges.Where(range => isComplete || report.Complete.ContainsKey(range.Shard)).ToList();
        if (report.Failure is { } failure)
        {
            Round.Refill.Failed(comparison.Peer.Name, failure);
        }
        else if (!job.Target.IsHandoff)
        {
            // The peer may have lost, since an earlier session, all its points of a shard.
            copied.ForEach(range =>
                Round.Refill.Compared(range.Id, job.Pair.Node, report.Sizes.GetValueOrDefault(range.Shard).There));
        }

        var result = new RepairResult(isComplete, copied)
        {
            Refused = [.. report.Refusing.Select(shard => RangeOf(shard).Id)],
            MayRest = !job.Target.IsHandoff && report.Batches == 0,
        };
        Round.End(job, result, now);
        return job.Target.IsHandoff ? [.. Drops(job.Pair.Node, report)] : [];
    }

    private static bool IsSame(SortedDictionary<NodeId, SharedShards> before, SortedDictionary<NodeId, SharedShards> after, SyncPair pair) =>
        after.TryGetValue(pair.Node, out var shared) && before[pair.Node] is var known
        && (pair.Set == Taking ? shared.Takes.SetEquals(known.Takes) : shared.Gives.SetEquals(known.Gives));

    private RangeDescriptor RangeOf(int shard) => _map!.Ownership.Ranges[shard];

    private void Change(ShardRouter map, TimeSpan now)
    {
        var shared = SharedShards.Of(map);
        foreach (var pair in _taken.Keys.Where(pair => !IsSame(_shared, shared, pair)).ToList())
        {
            // What was taken may have gone with a shard, and come back with it.
            _taken.Remove(pair);
        }

        (_map, _shared, _handoffs) = (map, shared, new());
        Round.Follow(map.Ownership, [.. shared.Values.SelectMany(Targets).Where(target => target.Ranges.Count > 0)], now);
    }

    private RepairTarget[] Targets(SharedShards shared) =>
    [
        new(new(new(Taking, shared.Peer.Id), IsServing: true), [.. shared.Takes.Select(RangeOf)], IsHandoff: false),
        new(new(new(Giving, shared.Peer.Id), IsServing: false), [.. shared.Gives.Select(RangeOf)], IsHandoff: true),
    ];

    private IEnumerable<ShardOutcome> Drops(NodeId owner, ShardReport report)
    {
        foreach (var (shard, digest) in report.Complete.Where(complete => !report.Refusing.Contains(complete.Key)))
        {
            var range = RangeOf(shard);
            if (range.IsOwnedBy(_map!.Self) || !range.IsServedBy(owner))
            {
                continue;
            }

            _handoffs.Confirmed(range, digest, owner);
            if (_handoffs.IsWithAllOwners(range, digest))
            {
                yield return new ShardOutcome.LetGo(shard, digest);
            }
        }
    }

    /// <summary>A job in progress, and what its session had brought at its last step.</summary>
    private sealed record Running(RepairJob Job, long Values, long Bytes);
}
