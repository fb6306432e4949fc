using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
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
public sealed record SyncSurroundings(
    Func<ShardRouter> Map,
    Func<HybridTime> Clock,
    Func<ShardRequest, CancellationToken, Task<ShardAnswer>> Here,
    Func<HostPort, ShardRequest, CancellationToken, Task<ShardAnswer>> There,
    Func<ShardOutcome, CancellationToken, Task> Act,
    Action<ShardComparison, TimeSpan> Compared,
    Func<long> Rules);

/// <summary>Keeps the shards of this node equal to what their other owners have: runs what <see cref="ShardComparisons"/> decides.</summary>
/// <remarks>Whatever a write missed (an owner that was away, a lost call, a hint that expired) is found here, without anybody's hand.</remarks>
public sealed class ShardSyncer : IAsyncDisposable
{
    /// <summary>Comparisons under way at once: one that moves much does not keep the others waiting, and none of them takes the machine.</summary>
    private const int MaxAtOnce = 2;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>A pause that others may have taken for this node's end: they wrote without it since.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly SyncSurroundings _surroundings;
    private readonly ShardComparisons _comparisons;
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly List<Task> _sessions = []; // of the loop
    private readonly Task _running;
    private volatile bool _hasCaughtUp;

    /// <summary>Starts it.</summary>
    /// <param name="surroundings">What it works with.</param>
    /// <param name="random">Spreads comparisons.</param>
    /// <param name="time">The clock.</param>
    /// <param name="after">Nothing is compared before it completes.</param>
    public ShardSyncer(SyncSurroundings surroundings, Prng random, TimeProvider time, Task after)
    {
        ArgumentNullException.ThrowIfNull(time);
        (_surroundings, _comparisons, _time, _began) = (surroundings, new ShardComparisons(random), time, time.GetTimestamp());
        _running = Task.Run(() => RunAsync(after));
    }

    /// <summary>This node has what was written while it was away; false for seconds after a start or a pause: other owners know more until then.</summary>
    public bool HasCaughtUp => _hasCaughtUp;

    private TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>Another node asks for what is here: see <see cref="SyncPlan.YieldTo"/>.</summary>
    public void Asked(NodeId node)
    {
        lock (_gate)
        {
            _comparisons.Asked(node, Now);
        }
    }

    /// <summary>Starts anti-entropy repair with every peer now.</summary>
    internal void Repair()
    {
        lock (_gate)
        {
            _comparisons.CompareAll(Now);
        }
    }

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync(Task after)
    {
        await after.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var rules = _surroundings.Rules();
        for (var last = Now - LongestPause - Tick; !_stop.IsCancellationRequested;)
        {
            var now = Now;
            _sessions.RemoveAll(session => session.IsCompleted);
            lock (_gate)
            {
                if (now - last > LongestPause)
                {
                    _comparisons.Return(now);
                }

                last = now;
                if (rules != _surroundings.Rules())
                {
                    rules = _surroundings.Rules();
                    _comparisons.Forget();
                }

                _comparisons.Follow(_surroundings.Map(), now);
                while (_sessions.Count < MaxAtOnce && _comparisons.Begin(now, _surroundings.Clock()) is { } comparison)
                {
                    _sessions.Add(CompareAsync(comparison));
                }

                _hasCaughtUp = _comparisons.HasCaughtUp;
            }

            await Task.Delay(Tick, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_sessions);
    }

    private async Task CompareAsync(ShardComparison comparison)
    {
        await Task.Yield();
        var session = comparison.Session;
        try
        {
            while (!_stop.IsCancellationRequested && session.Next() is { } step)
            {
                session.Handle(step.Side == SyncSide.Local
                    ? await _surroundings.Here(step.Request, _stop.Token)
                    : await _surroundings.There(comparison.Peer.Rpc, step.Request, _stop.Token));
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Somebody was asked, and this node stops.
        }

        IReadOnlyList<ShardOutcome> outcomes;
        lock (_gate)
        {
            outcomes = _comparisons.End(comparison, Now);
        }

        _surroundings.Compared(comparison, Now - comparison.Began);
        for (var i = 0; i < outcomes.Count && !_stop.IsCancellationRequested; i++)
        {
            await _surroundings.Act(outcomes[i], _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
