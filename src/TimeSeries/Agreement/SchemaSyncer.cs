using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>Keeps what this node knows of databases, policies, types and deletions equal to what the others know: runs what <see cref="SchemaComparisons"/> decides.</summary>
internal sealed class SchemaSyncer : IAsyncDisposable
{
    private readonly AntiEntropyDriver _driver;
    private readonly SchemaAnswers _here;
    private readonly SchemaPeers _peers;
    private readonly SchemaComparisons _comparisons; // under _driver.Gate
    private readonly Action<SchemaComparison> _compared;
    private readonly TimeProvider _time;
    private readonly TaskCompletionSource _looked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts it.</summary>
    /// <param name="router">Who there is.</param>
    /// <param name="here">Answers for this node.</param>
    /// <param name="peers">Asks the others.</param>
    /// <param name="compared">Told of each comparison that is over.</param>
    /// <param name="random">Spreads comparisons.</param>
    /// <param name="time">The clock.</param>
    /// <param name="faulted">Told of unexpected exceptions. The work that threw is retried.</param>
    /// <remarks>The owner calls <see cref="Wake"/> when the map changes.</remarks>
    public SchemaSyncer(
        Func<ShardRouter> router, SchemaAnswers here, SchemaPeers peers, Action<SchemaComparison> compared, Prng random,
        TimeProvider time, Action<Exception> faulted)
    {
        (_here, _peers, _compared, _comparisons, _time) = (here, peers, compared, new SchemaComparisons(random), time);
        _driver = new AntiEntropyDriver(time, faulted, isUrgent: () => false);
        _driver.Start(
            Update, now => _comparisons.Begin(now) is { } due ? () => CompareAsync(due) : null,
            _comparisons.NextUrgent);

        void Update(TimeSpan now)
        {
            lock (_driver.Gate)
            {
                _comparisons.Follow(router(), now);
            }
        }
    }

    /// <summary>Completes when this node knows what was said while it was away, as far as the others that are there know it; at the latest after <see cref="SchemaPeers.Patience"/>.</summary>
    public Task Looked => Task.WhenAny(_looked.Task, Task.Delay(SchemaPeers.Patience, _time));

    /// <summary>The map may have changed.</summary>
    internal void Wake() => _driver.Wake();

    /// <summary>Ends comparisons where they are: the next begins with what still differs.</summary>
    public ValueTask DisposeAsync() => _driver.DisposeAsync();

    private async Task CompareAsync(SchemaComparison comparison)
    {
        var session = comparison.Session;
        await _driver.GuardAsync(async () =>
        {
            while (!_driver.Stopping.IsCancellationRequested && session.Next() is { } step)
            {
                session.Handle(step.Side == SyncSide.Local ? await _here.AnswerAsync(step.Request) : await _peers.AskAsync(comparison.Peer, step.Request, _driver.Stopping));
            }
        });
        if (_driver.Stopping.IsCancellationRequested)
        {
            return;
        }

        bool hasLooked;
        lock (_driver.Gate)
        {
            _comparisons.End(comparison, _driver.Now);
            hasLooked = _comparisons.HasLooked;
        }

        _compared(comparison);
        if (hasLooked)
        {
            _looked.TrySetResult();
        }
    }
}
