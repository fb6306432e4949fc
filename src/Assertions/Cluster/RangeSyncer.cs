using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Sharding;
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
    private ClusterMap? _planned; // the map that the plan was last updated from
    private bool _isRaised; // a watermark, since the last update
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
        _driver = new AntiEntropyDriver(MaxAtOnce, time, faulted);
        (_trees, _sizing, _strays) = (trees, new RangeSizing(cluster.Map.Self), new StrayRecords(trees, sides));
        (_cluster, _sides, _compared, _plan) = (cluster, sides, compared, new SyncPlan(random));
        (cluster.AnswersAlone, cluster.OthersThroughMs) = (false, 0);
        cluster.Missed = node => Hurry(node);
        cluster.Compare = CompareAllAsync;
        cluster.MapChanged = _driver.Wake;
        _driver.Start(Update, _ => Next(), _plan.NextUrgent);
    }

    /// <summary>True if owners have every record here of ranges that this node does not own.</summary>
    internal bool HasGivenStrays => _strays.GivenBy?.RangesVersion == _cluster.Map.RangesVersion;

    private TimeSpan Now => _driver.Now;

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public async ValueTask DisposeAsync()
    {
        await _driver.DisposeAsync();
        await Task.WhenAll(_counting, _resizing);
    }

    private void Update(TimeSpan now, bool wasAbsent)
    {
        if (wasAbsent)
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
            }

            if (isNew || _isRaised)
            {
                _cluster.OthersThroughMs = _watermarks.Lowest(map);
            }

            (_planned, _isRaised) = (map, false);
            SettleBacklog(map);
            if (_cluster.AnswersAlone || !_plan.IsCaughtUp(_behindSince))
            {
                return;
            }
        }

        _cluster.AnswersAlone = true;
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
        _planned is { } map && _plan.Begin(Now) is { } pair ? () => CompareAsync(map, pair) : null;

    /// <summary>Compares, and has it done again later whatever became of it.</summary>
    private async Task CompareAsync(ClusterMap map, SyncPair pair)
    {
        var isComplete = false;
        await _driver.GuardAsync(async () => isComplete = await MakeEqualAsync(map, pair));
        lock (_driver.Gate)
        {
            _plan.End(pair, isComplete, Now);
        }
    }

    /// <summary>True if what the other had when it began is here now, and the other way round.</summary>
    private async Task<bool> MakeEqualAsync(ClusterMap map, SyncPair pair)
    {
        var (range, peer, began) = (map.Ranges.Find(pair.Set), map.Find(pair.Node)!, Now);
        var accepted = await _cluster.Records.AcceptedThroughAsync(peer.Rpc, AskTimeout, _driver.Stopping);
        var report = await _sides.CompareAsync(range is null ? RangeTrees.Bodiless : new SetName(range.Id, range.Generation), peer, _driver.Stopping);
        var took = Now - began;
        var isComplete = report.Failure is null && (report.IsEqual || report.Passes > 1);
        if (isComplete)
        {
            lock (_driver.Gate)
            {
                _watermarks.Raise(pair, accepted);
                _isRaised = true;
            }
        }

        if (isComplete && range?.IsServedBy(map.Self) == false && range.IsServedBy(peer.Id))
        {
            await PromoteAsync(map.Self, range);
        }

        if (report.Failure is not null || report.RecordsReceived + report.RecordsSent > 0)
        {
            _compared(pair, report, took);
        }

        return isComplete;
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
    private Task<CommandResult?> PromoteAsync(NodeId self, RangeDescriptor range) => _cluster.ProposeAsync(
        request => new TopologyCommand.RangeCaughtUp(request, range.Id, range.Generation, self), ProposalTimeout, CancellationToken.None);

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
