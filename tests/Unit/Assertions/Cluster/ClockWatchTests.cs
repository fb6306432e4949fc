using System.Threading.Channels;
using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class ClockWatchTests
{
    [Fact]
    public async Task A_node_refuses_writes_while_its_clock_is_the_one_that_is_wrong()
    {
        var (clock, ahead, verdicts) = (new FakeClock(), 600L, new List<string?>());
        using var service = LoneService.Open(clock);
        using var silent = new SilentCluster(service, () => MapOf(new RangeCluster(3, [1, 2, 3]), 1), clock);
        var cluster = silent.View;
        await using var watch = new ClockWatch(cluster, (_, _) => Task.FromResult<ClockReading?>(new ClockReading(ahead, 1)), clock, verdicts.Add);

        await Eventually.True("the clock is judged", () => cluster.ClockProblem is not null, TimeSpan.FromSeconds(20));
        Assert.Equal([cluster.ClockProblem!], cluster.NotReady);
        ahead = 3;
        await Eventually.True("the clock is judged again", () =>
        {
            clock.Advance(TimeSpan.FromSeconds(2));
            return cluster.ClockProblem is null;
        }, TimeSpan.FromSeconds(20));

        Assert.Empty(cluster.NotReady);
        Assert.Equal(2, verdicts.Count);
    }

    [Theory]
    [InlineData(0, 2, false)]
    [InlineData(2, 9, false)]
    [InlineData(9, 9, true)]
    public async Task Of_many_peers_two_are_asked_unless_one_disagrees(int wrong, int expected, bool hasProblem)
    {
        var (clock, asked) = (new RoundClock(), 0);
        using var service = LoneService.Open(new FakeClock());
        using var silent = new SilentCluster(service, () => MapOf(new RangeCluster(30, [1, 2, 3]), 1), new FakeClock());
        await using var watch = new ClockWatch(
            silent.View, (_, _) => Task.FromResult<ClockReading?>(new(++asked <= wrong ? 600 : 0, 1)), clock, _ => { });

        await clock.RoundEnded.Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        Assert.Equal((expected, hasProblem), (asked, silent.View.ClockProblem is not null));
    }

    [Fact]
    public async Task Peers_are_asked_every_ten_seconds_and_at_once_after_a_step_of_the_clock()
    {
        var (clock, asked) = (new SteppedClock(), 0);
        using var service = LoneService.Open(new FakeClock());
        using var silent = new SilentCluster(service, () => MapOf(new RangeCluster(3, [1, 2, 3]), 1), new FakeClock());
        await using var watch = new ClockWatch(
            silent.View, ReadAsync, clock, _ => { });

        List<int> seen = [];
        for (var second = 0; second <= 14; second += 2)
        {
            await clock.Pauses.Reader.ReadAsync(TestContext.Current.CancellationToken);
            seen.Add(asked);
            clock.Step += TimeSpan.FromMilliseconds(second == 12 ? 500 : 0);
            clock.Steady.Advance(TimeSpan.FromSeconds(2));
        }

        Assert.Equal([2, 2, 2, 2, 2, 4, 4, 6], seen);

        Task<ClockReading?> ReadAsync(HostPort peer, CancellationToken cancellation)
        {
            asked++;
            return Task.FromResult<ClockReading?>(new(0, 1));
        }
    }

    private sealed class SteppedClock : TimeProvider
    {
        public FakeClock Steady { get; } = new();

        public TimeSpan Step { get; set; }

        public Channel<bool> Pauses { get; } = Channel.CreateUnbounded<bool>();

        public override long TimestampFrequency => Steady.TimestampFrequency;

        public override long GetTimestamp() => Steady.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => Steady.GetUtcNow() + Step;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = Steady.CreateTimer(callback, state, dueTime, period);
            Pauses.Writer.TryWrite(true);
            return timer;
        }
    }

    /// <summary>Tells when the watch begins its first pause, which never ends.</summary>
    private sealed class RoundClock : TimeProvider
    {
        public TaskCompletionSource RoundEnded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            RoundEnded.TrySetResult();
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
