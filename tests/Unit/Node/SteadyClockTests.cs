using Trefoil.Assertions.Cluster;
using Trefoil.KeyValue.Cluster;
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
    [InlineData(false)]
    [InlineData(false, Hour)]
    [InlineData(true, Hour, 5L)]
    [InlineData(false, Hour, Hour, Hour, 5L)]
    public void A_jump_is_confirmed_by_half_of_the_answers(bool isConfirmed, params long[] aheadMs) =>
        Assert.Equal(isConfirmed ? 0 : Hour, JumpRules.CorrectionMs(Times(aheadMs), ClockTrust.Confirmed, Hour) ?? Hour);

    [Theory]
    [InlineData(null)]
    [InlineData(null, Hour)]
    [InlineData(0L, 5000L)]
    [InlineData(0L, Hour, 5L)]
    [InlineData(0L, Hour, -Hour)]
    [InlineData(0L, 5L, 5L)]
    [InlineData(5 - Hour, -Hour, 5 - Hour)]
    [InlineData(4000L, 4000L, Hour)]
    public void A_start_takes_a_time_that_no_single_clock_decides(long? correctionMs, params long[] aheadMs) =>
        Assert.Equal(correctionMs, JumpRules.CorrectionMs(Times(aheadMs), ClockTrust.Doubted, currentMs: 0));

    [Theory]
    [InlineData(Hour)]
    [InlineData(0)] // The peer's wall clock is the wrong one, and it knows.
    public void One_peer_suffices_if_its_time_is_confirmed(long confirmedMs) =>
        Assert.Equal(
            confirmedMs, JumpRules.CorrectionMs([new(new(Hour, 1), confirmedMs)], ClockTrust.Doubted, currentMs: 0));

    private static PeerTime[] Times(long[] aheadMs) => [.. aheadMs.Select(ms => new PeerTime(new ClockReading(ms, 1)))];

    private void Pass(long wallMs, long uptimeMs)
    {
        _wall.Advance(TimeSpan.FromMilliseconds(wallMs));
        _uptimeMs += uptimeMs;
    }
}
