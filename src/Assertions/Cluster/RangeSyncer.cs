using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>Keeps the ranges of this node equal to what their other owners have, and has a new owner promoted once it has everything.</summary>
/// <remarks>Whatever a write missed (an owner that was away, a lost call, a copy kept elsewhere) is found here, without anybody's hand.</remarks>
public sealed class RangeSyncer : IAsyncDisposable
{
    /// <summary>Comparisons under way at once: one that moves many records does not keep the others waiting, and none of them takes the machine.</summary>
    private const int MaxAtOnce = 2;

    private static readonly TimeSpan SizingInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(1);

    private readonly AntiEntropyDriver _driver;
    private readonly AssertionCluster _cluster;
    private readonly SyncSides _sides;
    private readonly SyncPlan _plan;
    private readonly Watermarks _watermarks = new();
    private readonly Action<SyncPair, SyncReport, TimeSpan> _compared;
    private readonly RangeTrees _trees;
    private readonly RangeSizing _sizing;
    private readonly StrayRecords _strays;
    private readonly ClaimRefill _refill = new();
    private readonly Dictionary<SetName, Task> _promotions = []; // under the gate
    private volatile CopyProgress? _progress;
    private ClusterMap? _planned; // the map that the plan was last updated from
    private bool _isRaised; // a watermark, since the last update
    private bool _lacksRoom;
    private TimeSpan _behindSince;
    private TimeSpan _sized;
    private Task _counting = Task.CompletedTask;
    private Task _resizing = Task.CompletedTask;

    /// <summary>Starts it. Until this node has caught up with the other owners, they are asked before it answers.</summary>
    /// <param name="cluster">Whose ranges.</param>
    /// <param name="trees">What this node has of each.</param>
    /// <param name="sides">Answers what is asked of this node, and asks others.</param>
    /// <param name="random">Spreads comparisons.</param>
    /// <param name="time">The clock.</param>
    /// <param name="compared">Told of each comparison that moved something or failed: what came of it, and how long it took.</param>
    /// <param name="faulted">Told of what should not happen; the work that ended in it begins again.</param>
    public RangeSyncer(
        AssertionCluster cluster, RangeTrees trees, SyncSides sides, Prng random, TimeProvider time, Action<SyncPair, SyncReport, TimeSpan> compared, Action<Exception> faulted)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        _driver = new AntiEntropyDriver(MaxAtOnce, time, faulted) { IsUrgent = () => _refill.Ranges.IsLacking };
        (_trees, _sizing, _strays) = (trees, new RangeSizing(cluster.Map.Self), new StrayRecords(trees, sides));
        (_cluster, _sides, _compared, _plan) =
            (cluster, sides, compared, new SyncPlan(random) { IsOneNodeAtATime = true });
        _progress = cluster.Map.IsAlone ? null : _refill.Ranges.Progress();
        sides.Turns.Offered = TakeOffer;
        (cluster.AnswersAlone, cluster.OthersThroughMs) = (false, 0);
        cluster.Missed = node => Hurry(node);
        cluster.Compare = CompareAllAsync;
        cluster.MapChanged = _driver.Wake;
        _driver.Start(Update, _ => Next(), _plan.NextUrgent);
    }

    /// <summary>True if owners have every record here of ranges that this node does not own.</summary>
    internal bool HasGivenStrays => _strays.GivenBy?.RangesVersion == _cluster.Map.RangesVersion;

    /// <summary>The copy that this node lacks; null if it has all its ranges.</summary>
    internal CopyProgress? Progress => _progress;

    private TimeSpan Now => _driver.Now;

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public async ValueTask DisposeAsync()
    {
        await _driver.DisposeAsync();
        await Task.WhenAll([_counting, _resizing, .. _promotions.Values]);
    }

    private void Update(TimeSpan now, bool wasAbsent)
    {
        // A node that refuses records misses them as an absent one does.
        var lackedRoom = _lacksRoom;
        _lacksRoom = _cluster.TakeLack();
        if (wasAbsent || _lacksRoom != lackedRoom)
        {
            _behindSince = now;
            _cluster.AnswersAlone = false;
            Hurry(NodeId.None);
        }

        var map = _cluster.Map;
        _trees.Follow(map.Ranges);
        if (_trees.IsWaiting)
        {
            // A walk over the store: what is compared before it is over is refused, and tried again.
            _counting = _counting.IsCompleted ? _driver.GuardAsync(() => Task.Run(_trees.Build)) : _counting;
        }

        if (now - _sized >= SizingInterval - (AntiEntropyDriver.Tick / 2) && _resizing.IsCompleted)
        {
            (_sized, _resizing) = (now, _driver.GuardAsync(() => ResizeAsync(map, now)));
        }

        lock (_driver.Gate)
        {
            var isNew = !ReferenceEquals(map, _planned);
            if (isNew)
            {
                _plan.Update(RangeTargets.Of(map), now);
                _refill.Follow(map);
            }

            if (isNew || _isRaised)
            {
                _cluster.OthersThroughMs = _watermarks.Lowest(map);
            }

            (_planned, _isRaised) = (map, false);
            SettleBacklog(map);
            _refill.Ranges.Tick(now);
            Assess();
            if (_cluster.AnswersAlone || _lacksRoom || _refill.Ranges.IsBehind || !_plan.IsCaughtUp(_behindSince))
            {
                return;
            }
        }

        _cluster.AnswersAlone = true;
    }

    /// <summary>Under the gate.</summary>
    private void Assess()
    {
        if (_plan.IsCaughtUp(TimeSpan.MinValue))
        {
            _refill.Ranges.Checked();
        }

        (_plan.IsUrgent, _progress) = (_refill.Ranges.IsLacking, _refill.Ranges.Progress());
    }

    /// <summary>An owner that has most of a range's records alone leaves it to this node to take them.</summary>
    private void TakeOffer(SyncPair pair, long records)
    {
        if (_trees.SizeOf(pair.Set) is { } size && SyncSession.LacksMost(size.Records, records))
        {
            Hurry(pair.Node);
        }
    }

    /// <summary>Missed writes count as lag until comparisons have made up for them, or their peer owns nothing.</summary>
    private void SettleBacklog(ClusterMap map)
    {
        foreach (var peer in _cluster.Backlog.Behind)
        {
            if (!map.Ranges.Ranges.Any(range => range.IsOwnedBy(peer)))
            {
                _cluster.Backlog.Repaired(peer);
            }
            else if (_plan.CompleteSince(peer) is { } since)
            {
                _cluster.Backlog.Repaired(peer, ago: Now - since);
            }
        }
    }

    /// <summary>Reads the clock anew, so that a write missed earlier in this round counts as covered.</summary>
    private Func<Task>? Next() =>
        !_lacksRoom && _planned is { } map && _plan.Begin(Now) is { } pair ? () => CompareAsync(map, pair) : null;

    /// <summary>Compares, and has it done again later whatever became of it.</summary>
    private async Task CompareAsync(ClusterMap map, SyncPair pair)
    {
        var isComplete = false;
        await _driver.GuardAsync(async () => isComplete = await MakeEqualAsync(map, pair));
        lock (_driver.Gate)
        {
            _plan.End(pair, isComplete, Now);
            Assess();
        }
    }

    /// <summary>True if what the other had when it began is here now, and the other way round.</summary>
    private async Task<bool> MakeEqualAsync(ClusterMap map, SyncPair pair)
    {
        var (range, peer, began) = (map.Ranges.Find(pair.Set), map.Find(pair.Node)!, Now);
        var accepted = await _cluster.Records.AcceptedThroughAsync(peer.Rpc, AskTimeout, _driver.Stopping);
        var report = await RunSessionAsync(
            pair, range is null ? RangeTrees.Bodiless : new SetName(range.Id, range.Generation), peer);
        var (took, isComplete) = (Now - began, report.IsComplete);
        lock (_driver.Gate)
        {
            _refill.End(pair, peer.Rpc.ToString(), report);
            if (isComplete)
            {
                _watermarks.Raise(pair, accepted);
                _isRaised = true;
            }
        }

        if (ClaimRefill.HasAll(report) && range?.IsServedBy(map.Self) == false && range.IsServedBy(peer.Id))
        {
            Promote(map.Self, new SetName(range.Id, range.Generation));
        }

        if (report.Failure is not null || report.RecordsReceived + report.RecordsSent > 0)
        {
            _compared(pair, report, took);
        }

        return isComplete;
    }

    private Task<SyncReport> RunSessionAsync(SyncPair pair, SetName set, ClusterPeer peer)
    {
        var before = new SyncReport();
        return _sides.CompareAsync(set, peer, givesOnly: false, Advance, _driver.Stopping);

        void Advance(SyncReport report)
        {
            lock (_driver.Gate)
            {
                _refill.Advance(pair, before, report);
            }

            before = report;
        }
    }

    /// <summary>Gives away what others keep. Splits what has grown and merges what has become small, of the ranges for which this node has the word.</summary>
    private async Task ResizeAsync(ClusterMap map, TimeSpan now)
    {
        await _strays.GiveAsync(map, _driver.Stopping);
        var changes = _sizing.Decide(
            now, map.Topology, node => node == map.Self || map.Find(node) is { IsAlive: true },
            range => _trees.SizeOf(range.Id)?.Bytes ?? -1, range => _trees.SizeOf(range.Id)?.Middle ?? default);
        for (var i = 0; i < changes.Count && !_driver.Stopping.IsCancellationRequested; i++)
        {
            await _cluster.ProposeAsync(changes[i], ProposalTimeout, CancellationToken.None);
        }
    }

    /// <summary>New writes come here since it is an owner, older ones have just come: it has everything.</summary>
    /// <remarks>The proposal waits for a Raft leader, and the next range's copy does not wait for it.</remarks>
    private void Promote(NodeId self, SetName range)
    {
        lock (_driver.Gate)
        {
            foreach (var ended in _promotions.Where(each => each.Value.IsCompleted).ToList())
            {
                _promotions.Remove(ended.Key);
            }

            if (!_promotions.ContainsKey(range))
            {
                _promotions[range] = Task.Run(() => _driver.GuardAsync(ProposeAsync));
            }
        }

        Task ProposeAsync() => _cluster.ProposeAsync(
            request => new TopologyCommand.RangeCaughtUp(request, range.Id, range.Generation, self),
            Timeout.InfiniteTimeSpan, _driver.Stopping);
    }

    private void Hurry(NodeId node)
    {
        lock (_driver.Gate)
        {
            _plan.Hurry(node, Now);
        }

        _driver.Wake();
    }

    private async Task<bool> CompareAllAsync()
    {
        var since = Now;
        Hurry(NodeId.None);
        while (!_driver.Stopping.IsCancellationRequested)
        {
            lock (_driver.Gate)
            {
                if (_plan.IsCaughtUp(since))
                {
                    return true;
                }
            }

            await _driver.DelayAsync(AntiEntropyDriver.Tick / 4);
        }

        return false;
    }
}
