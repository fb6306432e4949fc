namespace Trefoil.Rpc;

/// <summary>Paces background polls on multiples of the clock, so that an idle process wakes once for all.</summary>
internal static class Polling
{
    private static readonly TimeSpan DeathCheck = TimeSpan.FromMilliseconds(200);

    /// <summary>The time to the next multiple of the period that is more than a quarter of a period away.</summary>
    public static TimeSpan Until(TimeProvider time, TimeSpan period)
    {
        // A timer may fire a little early, and that poll must not run twice.
        var left = period.Ticks - (time.GetElapsedTime(0).Ticks % period.Ticks);
        left += left > period.Ticks / 4 ? 0 : period.Ticks;
        return TimeSpan.FromMilliseconds(Math.Ceiling((double)left / TimeSpan.TicksPerMillisecond));
    }

    public static Task NextAsync(TimeProvider time, TimeSpan period, CancellationToken cancellation) =>
        Task.Delay(Until(time, period), time, cancellation);

    /// <summary>Awaits a call, but abandons it and returns null once its peer is declared dead.</summary>
    public static async Task<T?> UnlessDeadAsync<T>(Task<T> call, Func<bool> isDead, TimeProvider time)
        where T : class
    {
        while (true)
        {
            await ((Task)call).WaitAsync(DeathCheck, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCompleted)
            {
                return await call;
            }

            if (isDead())
            {
                return null;
            }
        }
    }
}
