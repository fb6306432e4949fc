using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Gateway.Http;

/// <summary>Time that passes while real sockets are used.</summary>
internal static class SlowClock
{
    /// <summary>Lets time pass in steps so small that what is answered at once is answered in time, also on a busy machine.</summary>
    public static Task PassAsync(this FakeClock clock, TimeSpan time)
    {
        var end = clock.Elapsed + time;
        return Eventually.True("time passes", () =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(25));
            return clock.Elapsed >= end;
        }, TimeSpan.FromMinutes(1));
    }
}
