using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Service;

/// <summary>Executes the runs that <see cref="ContinuousScheduler"/> schedules, one at a time.</summary>
internal sealed class ContinuousRunner : IAsyncDisposable
{
    private const long SecondNs = 1_000_000_000;
    private const int MaxErrorLength = 1000;
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly TimeSeriesService _service;
    private readonly TimeProvider _time;
    private readonly ContinuousScheduler _scheduler;
    private readonly DedicatedThreads _threads = new("query", WorkPriority.Request);
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private long _runs;
    private long _failures;

    /// <summary><paramref name="queryTimeout"/> limits a run. Another node takes over only after it.</summary>
    public ContinuousRunner(TimeSeriesService service, TimeSpan queryTimeout, TimeProvider time)
    {
        (_service, _time) = (service, time);
        _scheduler = new ContinuousScheduler(((long)queryTimeout.TotalSeconds + 30) * SecondNs, RetainedFrom);
    }

    public required Func<RunnerView> View { get; init; }

    /// <summary>The shard map and the peers.</summary>
    public required Func<(ShardRouter Map, SchemaPeers Peers)> Cluster { get; init; }

    /// <summary>This node's name in a query's status.</summary>
    public required Func<string> Name { get; init; }

    /// <summary>Called after each run with the updated record, the duration and the lag in seconds.</summary>
    public Action<SchemaRecord.KeepQuery, TimeSpan, long> Ran { get; init; } = static (_, _, _) => { };

    /// <summary>Called on an unexpected exception. The run is retried.</summary>
    public required Action<Exception> Faulted { get; init; }

    public long Runs => Interlocked.Read(ref _runs);

    public long Failures => Interlocked.Read(ref _failures);

    public long LagSeconds => _scheduler.LagNs / SecondNs;

    public void Start() => _running = Task.Run(LoopAsync);

    /// <summary>Executes the next run; false if none is due on this node.</summary>
    public async Task<bool> StepAsync()
    {
        ReportUnparsable(_service.NowNs);
        if (_scheduler.Next(_service.Store.ContinuousQueries, View(), _service.NowNs) is not { } run)
        {
            return false;
        }

        // // Another node may have done this run or dropped the query, and a partitioned node may lack points.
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

    /// <summary>Interrupts the current run. It is repeated later, since its progress was not recorded.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    /// <summary>Counts them as failed runs. Nothing is stored, because another node may be able to run them.</summary>
    private void ReportUnparsable(long nowNs)
    {
        foreach (var (record, parsed) in _scheduler.RetryParsing(nowNs))
        {
            Interlocked.Increment(ref _failures);
            var attempt = new QueryAttempt(nowNs / 1_000_000, Name(), 0, parsed.Problem!);
            Ran(record with { Last = attempt }, TimeSpan.Zero, parsed.LagNs(record.DoneNs, nowNs) / SecondNs);
        }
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

            await Polling.NextAsync(_time, Poll, _stopping.Token);
        }
    }

    private async Task<(bool HasMajority, bool IsOutdated)> TellAsync(SchemaRecord.KeepQuery record)
    {
        var (map, peers) = Cluster();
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
                    outcome = (result.Series is [var written] ? written[0][1].Integer : 0, result.Error ?? "");
                }
            });
            return outcome;
        }
        catch (Exception fault) when (!_stopping.IsCancellationRequested)
        {
            // // Treated as a failure, the run is retried with backoff and appears in the status.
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
