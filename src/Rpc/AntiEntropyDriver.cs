using Trefoil.Storage.Files;

namespace Trefoil.Rpc;

/// <summary>Runs the anti-entropy sessions that a plan schedules. The plan bounds how many run at once.</summary>
/// <remarks>
/// It skips the ticks at which nothing is urgent and nothing has changed. Ticks fall on multiples of the clock, so the
/// drivers of a process wake together.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="faulted">Receives unexpected exceptions. They end neither the driver nor other sessions.</param>
/// <param name="isUrgent">
/// While true, a session follows the one before at once, not at the next tick. Called under <see cref="Gate"/>.
/// </param>
internal sealed class AntiEntropyDriver(TimeProvider time, Action<Exception> faulted, Func<bool> isUrgent)
    : IAsyncDisposable
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest time without a tick. The repair round takes a much longer gap for a stall.</summary>
    public static readonly TimeSpan IdleTick = TimeSpan.FromMilliseconds(500);

    /// <summary>Limits how often a repeating fault is retried and reported.</summary>
    private static readonly TimeSpan FaultPause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _sessions = [];
    private readonly WakeSignal _changed = new();
    private readonly long _began = time.GetTimestamp();
    private Task _running = Task.CompletedTask;

    /// <summary>Guards the plan.</summary>
    public Lock Gate { get; init; } = new();

    /// <summary>The plan's time.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    public CancellationToken Stopping { get; private set; }

    /// <summary>Starts the loop.</summary>
    /// <param name="update">Updates the plan on each tick.</param>
    /// <param name="next">Returns the next session that is due, or null. Called under <see cref="Gate"/>.</param>
    /// <param name="urgent">
    /// When the plan next needs a prompt tick. Called under <see cref="Gate"/>. Null if changes come without
    /// <see cref="Wake"/>: then no tick is skipped.
    /// </param>
    /// <param name="after">The first tick waits for this task.</param>
    public void Start(
        Action<TimeSpan> update, Func<TimeSpan, Func<Task>?> next, Func<TimeSpan, TimeSpan>? urgent,
        Task? after = null)
    {
        Stopping = _stop.Token;
        _running = Task.Run(async () =>
        {
            await (after ?? Task.CompletedTask).WaitAsync(Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var dueBefore = TimeSpan.Zero;
            while (!Stopping.IsCancellationRequested)
            {
                var (changed, now, dueAt) = (_changed.Reset(), Now, TimeSpan.Zero);
                await GuardAsync(() =>
                {
                    update(now);
                    lock (Gate)
                    {
                        BeginSessions(next, now);
                        dueAt = urgent?.Invoke(now) ?? now;
                    }

                    return Task.CompletedTask;
                });

                // Urgency lasts one tick longer: a session may have ended just after the update.
                await NextTickAsync(now, dueBefore < dueAt ? dueBefore : dueAt, changed);
                dueBefore = dueAt;
            }

            await Task.WhenAll(_sessions);
        });
    }

    /// <summary>The plan or its inputs have changed, so the next tick is not skipped. Any thread.</summary>
    public void Wake() => _changed.Set();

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

    private async Task NextTickAsync(TimeSpan last, TimeSpan due, Task changed)
    {
        // A timer may fire a little early, and that tick must not run twice.
        var earliest = last + (Tick / 2);
        var idle = RoundUp(earliest, IdleTick);
        var planned = UntilAsync(due < idle ? RoundUp(due > earliest ? due : earliest, Tick) : idle);
        if (await Task.WhenAny(planned, changed) != planned)
        {
            var now = Now;
            await Task.WhenAny(planned, UntilAsync(RoundUp(now > earliest ? now : earliest, Tick)));
        }
    }

    private Task UntilAsync(TimeSpan instant) =>
        Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((instant - Now).TotalMilliseconds))), time, Stopping);

    /// <summary>The first plan time from <paramref name="instant"/> on at which the clock is a multiple of a period.</summary>
    private TimeSpan RoundUp(TimeSpan instant, TimeSpan period)
    {
        var past = (instant + time.GetElapsedTime(0, _began)).Ticks % period.Ticks;
        return instant + TimeSpan.FromTicks((period.Ticks - past) % period.Ticks);
    }

    private void BeginSessions(Func<TimeSpan, Func<Task>?> next, TimeSpan now)
    {
        _sessions.RemoveAll(session => session.IsCompleted);
        while (next(now) is { } session)
        {
            _sessions.Add(GuardAsync(() => DedicatedThreads.Background.RunAsync(() => RunAsync(session, next))));
        }
    }

    private async Task RunAsync(Func<Task> first, Func<TimeSpan, Func<Task>?> next)
    {
        for (var session = first; session is not null;)
        {
            await session();
            lock (Gate)
            {
                session = isUrgent() && !Stopping.IsCancellationRequested ? next(Now) : null;
            }
        }
    }
}
