using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>Keeps what this node knows of databases, policies, types and deletions equal to what the others know: runs what <see cref="SchemaComparisons"/> decides.</summary>
public sealed class SchemaSyncer : IAsyncDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<ShardRouter> _router;
    private readonly SchemaAnswers _here;
    private readonly SchemaPeers _peers;
    private readonly SchemaComparisons _comparisons; // under _gate
    private readonly Action<SchemaComparison> _compared;
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly TaskCompletionSource _looked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Task> _sessions = []; // of the loop
    private readonly Task _running;

    /// <summary>Starts it.</summary>
    /// <param name="router">Who there is.</param>
    /// <param name="here">Answers for this node.</param>
    /// <param name="peers">Asks the others.</param>
    /// <param name="compared">Told of each comparison that is over.</param>
    /// <param name="random">Spreads comparisons.</param>
    /// <param name="time">The clock.</param>
    public SchemaSyncer(Func<ShardRouter> router, SchemaAnswers here, SchemaPeers peers, Action<SchemaComparison> compared, Prng random, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        (_router, _here, _peers, _compared, _comparisons, _time, _began) = (router, here, peers, compared, new SchemaComparisons(random), time, time.GetTimestamp());
        _running = Task.Run(RunAsync);
    }

    /// <summary>Completes when this node knows what was said while it was away, as far as the others that are there know it; at the latest after <see cref="SchemaPeers.Patience"/>.</summary>
    public Task Looked => Task.WhenAny(_looked.Task, Task.Delay(SchemaPeers.Patience, _time));

    private TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            _sessions.RemoveAll(session => session.IsCompleted);
            lock (_gate)
            {
                _comparisons.Follow(_router(), Now);
                while (_comparisons.Begin(Now) is { } comparison)
                {
                    _sessions.Add(CompareAsync(comparison));
                }
            }

            await Task.Delay(Tick, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_sessions);
    }

    private async Task CompareAsync(SchemaComparison comparison)
    {
        await Task.Yield();
        var session = comparison.Session;
        try
        {
            while (!_stop.IsCancellationRequested && session.Next() is { } step)
            {
                session.Handle(step.Side == SyncSide.Local ? await _here.AnswerAsync(step.Request) : await _peers.AskAsync(comparison.Peer, step.Request, _stop.Token));
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            return;
        }

        lock (_gate)
        {
            _comparisons.End(comparison, Now);
            if (_comparisons.HasLooked)
            {
                _looked.TrySetResult();
            }
        }

        _compared(comparison);
    }
}
