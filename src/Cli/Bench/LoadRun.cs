using Trefoil.Cli.Connections;

namespace Trefoil.Cli.Bench;

/// <summary>Drives one workload with the plan's clients and measures it.</summary>
internal sealed class LoadRun(BenchPlan plan, IWorkload workload, TimeProvider time)
{
    // Timers fire late by up to this much. Waking early keeps that out of the latencies.
    private static readonly TimeSpan TimerSlack = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan ErrorPause = TimeSpan.FromMilliseconds(50);

    private long _next = -1;
    private long _start;
    private long _lastSuccess;
    private TimeSpan? _took;

    public Tally Reads { get; } = new();

    public Tally Writes { get; } = new();

    public TimeSpan Elapsed => _took ?? time.GetElapsedTime(_start);

    /// <summary>True if the run ended early, because no request succeeded for <see cref="Timeouts.Reply"/>.</summary>
    public bool GaveUp { get; private set; }

    /// <summary>Cancelling ends the run with the results so far.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        _start = _lastSuccess = time.GetTimestamp();
        Task all = Task.WhenAll(
            Enumerable.Range(0, plan.Clients).Select(client => Task.Run(() => ClientAsync(client, cancellation))));
        try
        {
            await all;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Requests in flight count neither as successes nor as errors.
        }

        // A paced run lasts until its next request would be due.
        var paced = TimeSpan.FromSeconds((double)(Reads.Requests + Writes.Requests) / plan.Rate ?? 0);
        _took = paced > Elapsed ? paced : Elapsed;
    }

    private async Task ClientAsync(int client, CancellationToken cancellation)
    {
        while (!GaveUp && Interlocked.Increment(ref _next) is var number && number < plan.Requests)
        {
            cancellation.ThrowIfCancellationRequested();
            var due = plan.Rate is { } rate ? TimeSpan.FromSeconds((double)number / rate) : Elapsed;
            if (due >= plan.Duration || Elapsed >= plan.Duration)
            {
                return;
            }

            if (due - Elapsed - TimerSlack is { Ticks: > 0 } wait)
            {
                await Task.Delay(wait, time, cancellation);
            }

            // A request that starts late, because its client was still waiting, is timed from when it was due.
            var start = Elapsed is var now && now < due ? now : due;
            var isRead = plan.IsRead(number);
            var error = await RequestAsync(client, number, isRead, cancellation);
            (isRead ? Reads : Writes).Record(Elapsed - start, error);
            if (error is null)
            {
                Volatile.Write(ref _lastSuccess, time.GetTimestamp());
                continue;
            }

            GaveUp |= time.GetElapsedTime(Volatile.Read(ref _lastSuccess)) > Timeouts.Reply;
            await Task.Delay(ErrorPause, time, cancellation);
        }
    }

    private async Task<string?> RequestAsync(int client, long number, bool isRead, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(Timeouts.Reply, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            return await workload.RequestAsync(client, number, isRead, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"no success within {Timeouts.Reply.TotalSeconds:0} s";
        }
    }
}
