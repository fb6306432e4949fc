using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication.Repair;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class PauseWatchTests
{
    private readonly FakeClock _clock = new();
    private readonly RepairRound _round = new ShardComparisons(new Prng(1), new(new Prng(1)), _ => false).Round;
    private readonly PauseWatch _watch;
    private TimeSpan _now;

    public PauseWatchTests()
    {
        _watch = new(_clock);
        Run(seconds: 1);
    }

    [Fact]
    public void A_node_whose_repair_waits_for_a_commit_or_a_thread_was_not_absent()
    {
        Assert.True(WasAbsent()); // It has started.
        Run(seconds: 30);
        Assert.False(WasAbsent());
    }

    /// <summary>Repair may look before the first beat after the pause, or long after it.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void A_node_that_was_paused_was_absent_once(int secondsSince)
    {
        WasAbsent();
        Advance(TimeSpan.FromSeconds(3));
        Run(secondsSince);
        Assert.True(WasAbsent());
        Run(seconds: 1);
        Assert.False(WasAbsent());
    }

    private bool WasAbsent() => _round.Observe(lacksRoom: false, _now, _now - _watch.AwakeFor);

    private void Run(int seconds)
    {
        for (var beat = 0; beat < 4 * seconds; beat++)
        {
            Advance(TimeSpan.FromMilliseconds(250));
            _watch.Beat();
        }
    }

    private void Advance(TimeSpan time)
    {
        _clock.Advance(time);
        _now += time;
    }
}
