namespace Trefoil.Rpc;

/// <summary>Runs the anti-entropy sessions that a data model's plan schedules, a bounded number at a time.</summary>
/// <param name="maxSessions">Sessions that may run at once.</param>
/// <param name="time">The clock.</param>
/// <param name="faulted">Receives unexpected exceptions. They end neither the driver nor other sessions.</param>
internal sealed class AntiEntropyDriver(int maxSessions, TimeProvider time, Action<Exception> faulted) : IAsyncDisposable
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>After a longer stall, peers may have taken this node for dead and written without it.</summary>
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(2);

    /// <summary>Limits how often a repeating fault is retried and reported.</summary>
    private static readonly TimeSpan FaultPause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _sessions = [];
    private readonly long _began = time.GetTimestamp();
    private Task _running = Task.CompletedTask;

    /// <summary>Guards the plan.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The plan's time.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    public CancellationToken Stopping { get; private set; }

    /// <summary>Starts the loop.</summary>
    /// <param name="update">Updates the plan on each tick. Its flag is true on the first tick and after a stall.</param>
    /// <param name="next">Returns the next session that is due, or null. Called under <see cref="Gate"/>.</param>
    /// <param name="after">The first tick waits for this task.</param>
    public void Start(Action<TimeSpan, bool> update, Func<TimeSpan, Func<Task>?> next, Task? after = null)
    {
        Stopping = _stop.Token;
        _running = Task.Run(async () =>
        {
            await (after ?? Task.CompletedTask).WaitAsync(Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            for (TimeSpan? last = null; !Stopping.IsCancellationRequested; await DelayAsync(Tick))
            {
                var now = Now;
                var wasAbsent = last is null || now - last > LongestStall;
                last = now;
                await GuardAsync(() =>
                {
                    update(now, wasAbsent);
                    BeginSessions(next, now);
                    return Task.CompletedTask;
                });
            }

            await Task.WhenAll(_sessions);
        });
    }

    /// <summary>Runs work. If it throws, reports the exception and pauses instead of failing.</summary>
    public async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (Stopping.IsCancellationRequested)
        {
            // The node is stopping.
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            faulted(error);
            await DelayAsync(FaultPause);
        }
    }

    /// <summary>Waits for a time, or until the driver stops.</summary>
    public async Task DelayAsync(TimeSpan delay) =>
        await Task.Delay(delay, time, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Cancels the running sessions and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private void BeginSessions(Func<TimeSpan, Func<Task>?> next, TimeSpan now)
    {
        _sessions.RemoveAll(session => session.IsCompleted);
        lock (Gate)
        {
            while (_sessions.Count < maxSessions && next(now) is { } session)
            {
                _sessions.Add(Task.Run(() => GuardAsync(session)));
            }
        }
    }
}
