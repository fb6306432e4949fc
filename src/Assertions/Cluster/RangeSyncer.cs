using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Replication.Repair;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;

namespace Trefoil.Assertions.Cluster;

/// <summary>Keeps the ranges of this node equal to what their other owners have, and has a new owner promoted once it has everything.</summary>
/// <remarks>Whatever a write missed (an owner that was away, a lost call, a copy kept elsewhere) is found here, without anybody's hand.</remarks>
internal sealed class RangeSyncer : IAsyncDisposable
{
    private static readonly TimeSpan SizingInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(1);

    private readonly AntiEntropyDriver _driver;
    private readonly AssertionCluster _cluster;
    private readonly SyncSides _sides;
    private readonly ClaimRepair _repair; // under the gate
    private readonly Watermarks _watermarks = new();
    private readonly Action<SyncPair, SyncReport, TimeSpan> _compared;
    private readonly RangeTrees _trees;
    private readonly RangeSizing _sizing;
    private readonly StrayDropper _dropper;
    private volatile CopyProgress? _progress;
    private ClusterMap? _planned; // the map that the plan was last updated from
    private bool _isRaised; // a watermark, since the last update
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
        _repair = new ClaimRepair(cluster.Barriers.Round, random);
        _driver = new(time, faulted, () => Round.IsUrgent) { Gate = cluster.Barriers.Gate };
        _dropper = new(cluster, _driver);
        (_trees, _sizing) = (trees, new RangeSizing(cluster.Map.Self));
        (_cluster, _sides, _compared) = (cluster, sides, compared);
        _progress = cluster.Map.IsAlone ? null : Round.Refill.Progress();
        cluster.Barriers.RepairNeeded = _driver.Wake;
        sides.Turns.Offered = TakeOffer;
        (cluster.AnswersAlone, cluster.OthersThroughMs) = (false, 0);
        cluster.Missed = node => Hurry(node);
        cluster.Compare = CompareAllAsync;
        cluster.MapChanged = _driver.Wake;
        _driver.Start(Update, _ => Next(), Round.NextUrgent);
    }

    /// <summary>True if owners have every record here of ranges that this node does not own.</summary>
    internal bool HasGivenStrays
    {
        get
        {
            lock (_driver.Gate)
            {
                return _repair.HandedOffBy == _cluster.Map.RangesVersion;
            }
        }
    }

    /// <summary>The copy that this node lacks; null if it has all its ranges.</summary>
    internal CopyProgress? Progress => _progress;

    private RepairRound Round => _repair.Round;

    private TimeSpan Now => _driver.Now;

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public async ValueTask DisposeAsync()
    {
        await _driver.DisposeAsync();
        await Task.WhenAll(_counting, _resizing, _dropper.Running);
    }

    private void Update(TimeSpan now)
    {
        _cluster.Barriers.Wake();
        lock (_driver.Gate)
        {
            if (Round.Observe(_cluster.TakeLack(), now, Now - _cluster.Host.AwakeFor))
            {
                _cluster.AnswersAlone = false;
            }
        }

        var map = _cluster.Map;
        if (_dropper.MustEndBefore(map))
        {
            return;
        }

        _trees.Follow(map.Ranges);
        if (_trees.IsWaiting)
        {
            // A walk over the store: what is compared before it is over is refused, and tried again.
            _counting = _counting.IsCompleted ? _driver.GuardAsync(BuildTreesAsync) : _counting;
        }

        if (now - _sized >= SizingInterval - (AntiEntropyDriver.Tick / 2) && _resizing.IsCompleted)
        {
            (_sized, _resizing) = (now, _driver.GuardAsync(() => ResizeAsync(map, now)));
        }

        var strays = ClaimRepair.StraysIn(_trees, map).ConvertAll(_dropper.Hide);
        lock (_driver.Gate)
        {
            _repair.Follow(map, strays, now);
            _dropper.Follow(map, strays.FindAll(_repair.MayDrop), now);
            if (_isRaised || !ReferenceEquals(map, _planned))
            {
                _cluster.OthersThroughMs = _watermarks.Lowest(map);
            }

            (_planned, _isRaised, _progress) = (map, false, Round.Progress);
            SettleBacklog(map);
            if (!_cluster.AnswersAlone && Round.HasCaughtUp)
            {
                _cluster.AnswersAlone = true;
            }
        }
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
            else if (Round.CompleteSince(peer) is { } since)
            {
                _cluster.Backlog.Repaired(peer, ago: Now - since);
            }
        }
    }

    /// <summary>Reads the clock anew, so that a write missed earlier in this round counts as covered.</summary>
    private Func<Task>? Next() =>
        Round.Promotions.Next(Now) is { } range ? () => PromoteAsync(range)
        : _repair.Begin(Now) is { } comparison ? () => CompareAsync(comparison)
        : null;

    private async Task CompareAsync(ClaimComparison comparison)
    {
        var (job, set, peer, _) = comparison;
        var (accepted, before) = (0L, new SyncReport());
        SyncReport? report = null;
        await _driver.GuardAsync(async () =>
        {
            accepted = await _cluster.Records.AcceptedThroughAsync(peer.Rpc, AskTimeout, _driver.Stopping);
            Func<Task>? pause = comparison.Settles ? PauseAsync : null;
            report = await _sides.CompareAsync(set, peer, job.Target.IsHandoff, Advance, pause, _driver.Stopping);
        });
        lock (_driver.Gate)
        {
            _repair.End(comparison, report ?? new() { Failure = "an internal error, which the log shows" }, Now);
            _progress = Round.Progress;
            if (report is { IsComplete: true })
            {
                _watermarks.Raise(job.Pair, accepted);
                _isRaised = true;
            }
        }

        _cluster.Barriers.Wake();
        if (report is { Failure: not null } or { RecordsReceived: > 0 } or { RecordsSent: > 0 })
        {
            _compared(new SyncPair(set.Id, peer.Id), report, Now - job.Began);
        }

        void Advance(SyncReport after)
        {
            lock (_driver.Gate)
            {
                _repair.Advance(comparison, before, after);
            }

            before = after;
        }
    }

    /// <summary>Ends early once somebody waits for a comparison.</summary>
    private async Task PauseAsync()
    {
        var end = Now + DifferingLeaves.Pause;
        while (Now < end && !_driver.Stopping.IsCancellationRequested && MayPause())
        {
            await _driver.DelayAsync(AntiEntropyDriver.Tick / 4);
        }

        bool MayPause()
        {
            lock (_driver.Gate)
            {
                return Round.MayPause(Now);
            }
        }
    }

    private async Task BuildTreesAsync()
    {
        await DedicatedThreads.Background.RunAsync(() =>
        {
            _trees.BuildUntil(_driver.Stopping);
            return Task.CompletedTask;
        });
        _trees.Save(); // Commits wait for this, so it does not run at background priority.
    }

    /// <summary>
    /// Splits what has grown and merges what has become small, of the ranges for which this node has the word.
    /// </summary>
    private async Task ResizeAsync(ClusterMap map, TimeSpan now)
    {
        var changes = _sizing.Decide(
            now, map.Topology, node => node == map.Self || map.Find(node) is { IsAlive: true },
            range => _trees.SizeOf(range.Id)?.Bytes ?? -1, range => _trees.SizeOf(range.Id)?.Middle ?? default);
        for (var i = 0; i < changes.Count && !_driver.Stopping.IsCancellationRequested; i++)
        {
            await _cluster.ProposeAsync(changes[i], ProposalTimeout, CancellationToken.None);
        }
    }

    private async Task PromoteAsync(RangeDescriptor range) => await _cluster.ProposeAsync(
        request => new TopologyCommand.RangeCaughtUp(request, range.Id, range.Generation, _cluster.Map.Self),
        Promotions.Timeout, _driver.Stopping);

    private void Hurry(NodeId node)
    {
        lock (_driver.Gate)
        {
            Round.Hurry(node, Now);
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
                if (Round.HasComparedSince(since))
                {
                    return true;
                }
            }

            await _driver.DelayAsync(AntiEntropyDriver.Tick / 4);
        }

        return false;
    }
}
