using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Service;

/// <summary>Makes the runs that <see cref="ContinuousScheduler"/> decides on, one at a time.</summary>
internal sealed class ContinuousRunner : IAsyncDisposable
{
    private const long SecondNs = 1_000_000_000;
    private const int MaxErrorLength = 1000;
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly TimeSeriesService _service;
    private readonly TimeProvider _time;
    private readonly ContinuousScheduler _scheduler;
    private readonly QueryThreads _threads = new();
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private long _runs;
    private long _failures;

    /// <param name="service">This node's store and queries.</param>
    /// <param name="queryTimeout">The longest that a run takes. Another node takes over only after it.</param>
    /// <param name="time">The clock.</param>
    public ContinuousRunner(TimeSeriesService service, TimeSpan queryTimeout, TimeProvider time)
    {
        (_service, _time) = (service, time);
        _scheduler = new ContinuousScheduler(((long)queryTimeout.TotalSeconds + 30) * SecondNs, RetainedFrom);
    }

    public required Func<RunnerView> View { get; init; }

    /// <summary>The map and the other nodes; null while this node is by itself.</summary>
    public Func<(ShardRouter Map, SchemaPeers Peers)?> Cluster { get; init; } = static () => null;

    /// <summary>What this node is called in the status of a query.</summary>
    public required Func<string> Name { get; init; }

    /// <summary>Told of each run: the record after it, how long it took, and its lag in seconds.</summary>
    public Action<SchemaRecord.KeepQuery, TimeSpan, long> Ran { get; init; } = static (_, _, _) => { };

    /// <summary>Told of an unexpected exception. The run is retried.</summary>
    public required Action<Exception> Faulted { get; init; }

    public long Runs => Interlocked.Read(ref _runs);

    public long Failures => Interlocked.Read(ref _failures);

    public long LagSeconds => _scheduler.LagNs / SecondNs;

    public void Start() => _running = Task.Run(LoopAsync);

    /// <summary>Makes the next run; false if none is due here.</summary>
    public async Task<bool> StepAsync()
    {
        if (_scheduler.Next(_service.Store.ContinuousQueries, View(), _service.NowNs) is not { } run)
        {
            return false;
        }

        // Another node may have made this run or dropped the query, and a node that is cut off may lack points.
        var began = _time.GetTimestamp();
        var (hasMajority, isOutdated) = await TellAsync(run.Record);
        if ((!_scheduler.Admit(hasMajority, _service.NowNs) && hasMajority) || isOutdated)
        {
            return false;
        }

        var (written, error) = hasMajority
            ? await ComputeAsync(run)
            : (0, "a majority of the owners of some shard cannot be reached");
        _stopping.Token.ThrowIfCancellationRequested();

        var nowNs = _service.NowNs;
        var shown = string.Concat(error.EnumerateRunes().Take(MaxErrorLength));
        var record = _scheduler.End(run, new QueryAttempt(nowNs / 1_000_000, Name(), written, shown), nowNs);
        Interlocked.Increment(ref error.Length == 0 ? ref _runs : ref _failures);
        Ran(record, _time.GetElapsedTime(began), run.Query.LagNs(record.DoneNs, nowNs) / SecondNs);
        var isStored = await _service.Pump.AgreeAsync([record]) is not null;
        await TellAsync(record);
        return isStored;
    }

    /// <summary>Interrupts a run. It is made again, since its progress was not recorded.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task LoopAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                if (await StepAsync())
                {
                    continue;
                }
            }
            catch (Exception fault) when (!_stopping.IsCancellationRequested)
            {
                Faulted(fault);
            }

            await Task.Delay(Poll, _time, _stopping.Token);
        }
    }

    private async Task<(bool HasMajority, bool IsOutdated)> TellAsync(SchemaRecord.KeepQuery record)
    {
        if (Cluster() is not var (map, peers))
        {
            return (true, false);
        }

        var (newer, reached) = await peers.ExchangeAsync([record]);
        if (newer.Count > 0)
        {
            await _service.Pump.AgreeAsync(newer);
        }

        return (ContinuousScheduler.HasMajority(map, reached), newer.Count > 0);
    }

    private async Task<(long Written, string Error)> ComputeAsync(ScheduledRun run)
    {
        var outcome = (0L, "");
        if (run.Run.FromNs >= run.Run.ToNs)
        {
            return outcome;
        }

        var select = run.Query.Over(run.Run);
        var request = new QueryRequest
        {
            Database = run.Record.Database,
            Text = QueryText.Of(select),
            DueNs = run.Run.DueNs,
        };
        try
        {
            await _threads.RunAsync(async () =>
            {
                await foreach (var result in _service.Queries.RunAsync([select], request, _stopping.Token))
                {
                    outcome = result.Error is { } error ? (0, error) : (result.Series[0][0][1].Integer, "");
                }
            });
            return outcome;
        }
        catch (Exception fault) when (!_stopping.IsCancellationRequested)
        {
            // As a failure it is retried after a growing pause, and shows in the status.
            Faulted(fault);
            return (0, "internal error: see the node's log");
        }
    }

    /// <summary>What expired under an earlier, shorter duration stays expired.</summary>
    private long RetainedFrom(ContinuousQuery query) => query.Sources.Min(source =>
        _service.Store.Find(source.Database, source.Policy, out _) is { } policy
            ? Math.Max(policy.CutoffNs, Expiry.CutoffOf(policy.Settings.DurationNs, _service.NowNs))
            : long.MinValue);
}
