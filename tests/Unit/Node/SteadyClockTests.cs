using Trefoil.Assertions.Cluster;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Clocks;
using Trefoil.Node.Lifetime;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class SteadyClockTests
{
    private const long Hour = 3_600_000;

    private readonly FakeClock _wall = new();
    private readonly SteadyClock _clock;
    private long _uptimeMs;

    public SteadyClockTests() => _clock = new SteadyClock(_wall, () => _uptimeMs);

    [Theory]
    [InlineData(Hour, 0)]
    [InlineData(0, Hour)]
    public void A_jump_in_either_direction_is_ignored_until_it_is_trusted(long wallMs, long uptimeMs)
    {
        var began = _clock.GetUtcNow();
        _clock.Trust(_clock.OffsetMs);

        Pass(wallMs, uptimeMs);
        Assert.Equal(began.AddMilliseconds(uptimeMs), _clock.GetUtcNow());

        _clock.Trust(_clock.OffsetMs);
        Assert.Equal(_wall.GetUtcNow(), _clock.GetUtcNow());
    }

    [Fact]
    public void Small_steps_are_followed_and_so_are_jumps_before_the_first_trust()
    {
        Pass(Hour, 0);
        Assert.Equal(_wall.GetUtcNow(), _clock.GetUtcNow());

        _clock.Trust(_clock.OffsetMs);
        Pass(SteadyClock.JumpMs, 0);
        Assert.Equal(_wall.GetUtcNow(), _clock.GetUtcNow());
    }

    [Fact]
    public void The_clock_of_a_machine_counts_the_time_in_which_it_was_suspended()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has such a clock.");
        var bootedAt = TimeProvider.System.GetUtcNow().AddTicks(-BootClock.Ticks());

        // The two clocks differ only after a suspend, or in a time namespace that has an offset for one of them.
        Assert.InRange(SteadyClock.OfMachine().OffsetMs - bootedAt.ToUnixTimeMilliseconds(), -60_000, 60_000);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    [InlineData(false, 1, Hour)]
    [InlineData(true, 2, Hour, 5L)]
    [InlineData(false, 4, Hour, Hour, Hour, 5L)]
    public void A_jump_is_confirmed_by_half_of_the_answers(bool isConfirmed, int asked, params long[] aheadMs) =>
        Assert.Equal(isConfirmed, JumpRules.IsConfirmed(asked, Readings(aheadMs)));

    [Theory]
    [InlineData(0, Hour)]
    [InlineData(0, Hour, 5L)]
    [InlineData(0, Hour, -Hour)]
    [InlineData(0, 5L, 5L)]
    [InlineData(-Hour, -Hour, 5 - Hour)]
    public void A_start_takes_the_time_on_which_several_peers_agree(long correctionMs, params long[] aheadMs) =>
        Assert.Equal(correctionMs, JumpRules.CorrectionMs(Readings(aheadMs)));

    [Theory]
    [InlineData(new long[] { 3_600_000 }, 1, true)]
    [InlineData(new long[] { 3_600_000 }, 0, false)]
    [InlineData(new long[] { 5 }, 3, false)]
    public void A_start_waits_for_slow_peers_only_if_they_could_correct_it(long[] aheadMs, int awaited, bool waits) =>
        Assert.Equal(waits, JumpRules.MayCorrect(Readings(aheadMs), awaited));

    private static ClockReading[] Readings(long[] aheadMs) => [.. aheadMs.Select(ms => new ClockReading(ms, 1))];

    private void Pass(long wallMs, long uptimeMs)
    {
        _wall.Advance(TimeSpan.FromMilliseconds(wallMs));
        _uptimeMs += uptimeMs;
    }
}
