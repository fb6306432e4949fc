using Trefoil.Gateway.Http;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Http;

public sealed class DeadlinesTests
{
    [Fact]
    public void A_deadline_passes_once_never_early_and_not_at_all_if_it_is_disposed_before()
    {
        var clock = new FakeClock();
        using var deadlines = new Deadlines(clock);
        var passed = new List<string>();
        using var first = deadlines.After(TimeSpan.FromSeconds(1), () => passed.Add($"first at {clock.Elapsed.TotalSeconds}"));
        using var second = deadlines.After(TimeSpan.FromSeconds(2), () => passed.Add("second"));
        using var third = deadlines.After(TimeSpan.FromSeconds(3), () => passed.Add("third"));

        clock.Advance(TimeSpan.FromSeconds(1) - Deadlines.Step);
        Assert.Empty(passed);
        clock.Advance(Deadlines.Step);
        second.Dispose();
        clock.Advance(TimeSpan.FromHours(1));

        Assert.Equal(["first at 1", "third"], passed);
    }

    [Fact]
    public void While_nobody_waits_no_timer_runs_and_the_next_one_starts_it_again()
    {
        var clock = new FakeClock();
        using var deadlines = new Deadlines(clock);
        deadlines.After(TimeSpan.FromSeconds(1), () => { }).Dispose();
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(deadlines.IsTicking);

        var isPassed = false;
        using var next = deadlines.After(TimeSpan.FromSeconds(1), () => isPassed = true);
        clock.Advance(TimeSpan.FromSeconds(1) + Deadlines.Step);

        Assert.True(isPassed);
    }
}
