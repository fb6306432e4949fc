using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Gateway.Http;

/// <summary>Time that passes while real sockets are used.</summary>
internal static class SlowClock
{
    /// <summary>Lets time pass in steps so small that what is answered at once is answered in time, also on a busy machine.</summary>
    public static Task PassAsync(this FakeClock clock, TimeSpan time)
    {
        var end = clock.Elapsed + time;
        return clock.PassUntilAsync("time passes", () => clock.Elapsed >= end);
    }

    /// <summary>The same until something has happened.</summary>
    public static Task PassUntilAsync(this FakeClock clock, string phase, Func<bool> condition, int stepMs = 25) => Eventually.True(phase, () =>
    {
        clock.Advance(TimeSpan.FromMilliseconds(stepMs));
        return condition();
    }, TimeSpan.FromMinutes(1));
}
