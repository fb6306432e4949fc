using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Replication.Repair;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Sync;

/// <summary>What a <see cref="ShardSyncer"/> needs of its surroundings.</summary>
/// <param name="Map">Who keeps what, now.</param>
/// <param name="Clock">The time that versions are read from.</param>
/// <param name="Here">Answers for this node.</param>
/// <param name="There">Asks a peer's <c>rpc_port</c>; one that is away refuses.</param>
/// <param name="Act">Does what follows from comparisons; an outcome that came to nothing comes again.</param>
/// <param name="Compared">Told of each comparison that is over, and how long it took.</param>
/// <param name="Rules">Another number than before when points may be taken that were refused: <see cref="Store.TimeSeriesStore.Rules"/>.</param>
internal sealed record SyncSurroundings(
    Func<ShardRouter> Map,
    Func<HybridTime> Clock,
    Func<ShardRequest, CancellationToken, Task<ShardAnswer>> Here,
    Func<HostPort, ShardRequest, CancellationToken, Task<ShardAnswer>> There,
    Func<ShardOutcome, CancellationToken, Task> Act,
    Action<ShardComparison, TimeSpan> Compared,
    Func<long> Rules)
{
    /// <inheritdoc cref="Storage.Files.CopyGate.TakeLack"/>
    public required Func<bool> TakeLack { get; init; }

    /// <summary>How long the process has run without a pause.</summary>
    public required Func<TimeSpan> AwakeFor { get; init; }

    /// <summary>The failure detector's verdict on a peer.</summary>
    public required Func<NodeId, bool> IsUp { get; init; }

    public required BarrierDriver Barriers { get; init; }

    /// <summary>Fetches a peer's schema, without which some of its points could be refused here.</summary>
    public required Func<ShardNode, CancellationToken, Task> PullSchema { get; init; }

    /// <summary>Proposes that this node serves one generation of a shard.</summary>
    public required Func<RangeDescriptor, CancellationToken, Task> Promote { get; init; }
}

/// <summary>Keeps the shards of this node equal to what their other owners have: runs what <see cref="ShardComparisons"/> decides.</summary>
/// <remarks>Whatever a write missed (an owner that was away, a lost call, a hint that expired) is found here, without anybody's hand.</remarks>
internal sealed class ShardSyncer : IAsyncDisposable
{
    private readonly AntiEntropyDriver _driver;
    private readonly SyncSurroundings _surroundings;
    private readonly ShardComparisons _comparisons;
    private long _rules;
    private (HybridTime Reading, TimeSpan At) _clock;
    private volatile bool _hasCaughtUp;
    private volatile CopyProgress? _progress;

    /// <summary>Starts it.</summary>
    /// <param name="surroundings">What it works with.</param>
    /// <param name="random">Spreads comparisons.</param>
    /// <param name="time">The clock.</param>
    /// <param name="after">Nothing is compared before it completes.</param>
    /// <param name="faulted">Told of unexpected exceptions. The work that threw is retried.</param>
    /// <remarks>The owner calls <see cref="Wake"/> when the map changes.</remarks>
    public ShardSyncer(
        SyncSurroundings surroundings, Prng random, TimeProvider time, Task after, Action<Exception> faulted)
    {
        _surroundings = surroundings;
        _comparisons = new(random, surroundings.Barriers.Round, surroundings.IsUp);
        _progress = Round.Refill.Progress();
        _driver = new(time, faulted, () => Round.IsUrgent) { Gate = surroundings.Barriers.Gate };
        surroundings.Barriers.RepairNeeded = _driver.Wake;
        _driver.Start(Update, Next, Round.NextUrgent, after);
    }

    /// <summary>This node has what was written while it was away; false for seconds after a start or a pause: other owners know more until then.</summary>
    public bool HasCaughtUp => _hasCaughtUp;

    /// <summary>The copy that this node lacks; null if it has all its shards.</summary>
    internal CopyProgress? Progress => _progress;

    private RepairRound Round => _comparisons.Round;

    private TimeSpan Now => _driver.Now;

    /// <summary>Another node asks for what is here: see <see cref="SyncPlan.YieldTo"/>.</summary>
    public void Asked(NodeId node)
    {
        lock (_driver.Gate)
        {
            _comparisons.Asked(node, Now);
        }
    }

    /// <summary>Starts anti-entropy repair with every peer now.</summary>
    internal void Repair()
    {
        lock (_driver.Gate)
        {
            Round.CompareAll(Now);
        }

        Wake();
    }

    /// <summary>The map may have changed.</summary>
    internal void Wake() => _driver.Wake();

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public ValueTask DisposeAsync() => _driver.DisposeAsync();

    private void Update(TimeSpan now)
    {
        // Reading the clock may wait for the disk, and reads and writes need the gate.
        var clock = _surroundings.Clock();
        _surroundings.Barriers.Wake();
        lock (_driver.Gate)
        {
            _clock = (clock, Now);
            Round.Observe(_surroundings.TakeLack(), now, Now - _surroundings.AwakeFor());
            if (_surroundings.Rules() is var rules && rules != _rules)
            {
                _rules = rules;
                _comparisons.Forget();
            }

            _comparisons.Follow(_surroundings.Map(), now);
            Publish();
        }
    }

    private void Publish() => (_hasCaughtUp, _progress) = (Round.HasCaughtUp, Round.Progress);

    private Func<Task>? Next(TimeSpan now)
    {
        if (Round.Promotions.Next(now) is { } range)
        {
            return () => PromoteAsync(range);
        }

        var elapsedMs = (long)Math.Max(0, (now - _clock.At).TotalMilliseconds);
        var clock = new HybridTime(_clock.Reading.PhysicalMs + elapsedMs, 0, _clock.Reading.Node);
        return _comparisons.Begin(now, clock) is { } due ? () => CompareAsync(due) : null;
    }

    private async Task PromoteAsync(RangeDescriptor range)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_driver.Stopping);
        ended.CancelAfter(Promotions.Timeout);
        await _surroundings.Promote(range, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CompareAsync(ShardComparison comparison)
    {
        var session = comparison.Session;
        await _driver.GuardAsync(async () =>
        {
            if (comparison.IsForBarriers)
            {
                await _surroundings.PullSchema(comparison.Peer, _driver.Stopping);
            }

            while (!_driver.Stopping.IsCancellationRequested && session.Next() is { } step)
            {
                session.Handle(step.Side == SyncSide.Local
                    ? await _surroundings.Here(step.Request, _driver.Stopping)
                    : await _surroundings.There(comparison.Peer.Rpc, step.Request, _driver.Stopping));
                lock (_driver.Gate)
                {
                    _comparisons.Advance(comparison, Now);
                    Publish();
                }
            }
        });

        List<ShardOutcome> outcomes;
        lock (_driver.Gate)
        {
            outcomes = _comparisons.Finish(comparison, Now);
            Publish();
        }

        _surroundings.Barriers.Wake();
        _surroundings.Compared(comparison, Now - comparison.Began);
        for (var i = 0; i < outcomes.Count && !_driver.Stopping.IsCancellationRequested; i++)
        {
            await _surroundings.Act(outcomes[i], _driver.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
