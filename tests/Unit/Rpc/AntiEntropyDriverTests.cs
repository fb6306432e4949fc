using System.Collections.Concurrent;
using System.Threading.Channels;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Rpc;

public sealed class AntiEntropyDriverTests
{
    private static readonly SyncPair Pair = new(1, new NodeId(0, 2));

    private readonly WatchedClock _clock = new();
    private readonly ConcurrentQueue<bool> _wasAbsent = [];

    [Fact]
    public async Task An_idle_driver_skips_ticks_without_taking_that_for_a_stall()
    {
        await using var driver = Start(_ => TimeSpan.MaxValue);

        Assert.Equal([100, 400, 500, 500, 500, 500, 500], await SleepsAsync(7));
        Assert.Equal(1, _wasAbsent.Count(was => was));
    }

    [Fact]
    public async Task A_change_or_an_urgent_comparison_gets_the_next_tick()
    {
        await using var driver = Start(now => now < Ms(750) ? Ms(750) : TimeSpan.MaxValue);
        Assert.Equal([100, 400, 300, 100, 100], await SleepsAsync(5));
        Assert.Equal(500, await _clock.NextSleepAsync());

        _clock.Time.Advance(Ms(130));
        driver.Wake();

        Assert.Equal([70, 300], await SleepsAsync(2));
    }

    [Fact]
    public async Task Without_notice_of_changes_no_tick_is_skipped()
    {
        await using var driver = Start(urgent: null);

        Assert.Equal([100, 100, 100], await SleepsAsync(3));
    }

    [Fact]
    public void A_comparison_is_urgent_until_it_succeeds_and_again_when_it_is_hurried_or_overdue()
    {
        var plan = new SyncPlan(new Prng(1));
        plan.Update([new SyncTarget(Pair, IsServing: true)], Ms(10));
        Assert.Equal(Pair, plan.Begin(Ms(10)));
        Assert.Equal(Ms(10), plan.NextUrgent(Ms(20)));

        plan.End(Pair, isComplete: false, Ms(20));
        Assert.Equal(Ms(520), plan.NextUrgent(Ms(20)));

        Assert.Equal(Pair, plan.Begin(Ms(520)));
        plan.End(Pair, isComplete: true, Ms(530));
        Assert.Equal(TimeSpan.MaxValue, plan.NextUrgent(Ms(530)));

        var late = 2 * SyncPlan.Interval;
        Assert.InRange(plan.NextUrgent(late), SyncPlan.Interval, late);
        Assert.Equal(Pair, plan.Begin(late));
        Assert.Equal(TimeSpan.MaxValue, plan.NextUrgent(late));

        plan.Hurry(Pair.Node, late);
        plan.End(Pair, isComplete: true, late);
        Assert.Equal(late, plan.NextUrgent(late));
    }

    [Theory]
    [InlineData(true, 20)]
    [InlineData(false, 1)]
    public async Task Urgent_sessions_follow_each_other_without_a_tick(bool isUrgent, int expected)
    {
        var (begun, ended) = (0, new TaskCompletionSource());
        await using (var driver = new AntiEntropyDriver(_clock, fault => throw fault, () => isUrgent))
        {
            // The second question is still the first tick's, which may begin only one session.
            var asked = 0;
            driver.Start(_ => { }, _ => ++asked == 2 || begun == 20 ? null : Begin(), urgent: null);
            await ended.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        }

        Assert.Equal(expected, begun);

        Func<Task> Begin() =>
            ++begun == expected ? () => Task.FromResult(ended.TrySetResult()) : () => Task.CompletedTask;
    }

    [Fact]
    public void Urgent_retries_do_not_back_off_and_a_peer_is_waited_for_as_long_as_usual()
    {
        var (plan, now) = (new SyncPlan(new Prng(1)) { IsUrgent = true }, TimeSpan.Zero);
        plan.Update([new SyncTarget(Pair, IsServing: true)], now);
        for (; now < Ms(10_000); now += SyncPlan.Backoff)
        {
            Assert.Equal(Pair, plan.Begin(now));
            plan.End(Pair, isComplete: false, now);
            Assert.Equal(now >= Ms(3500), plan.IsCaughtUp(TimeSpan.Zero));
        }
    }

    private static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private AntiEntropyDriver Start(Func<TimeSpan, TimeSpan>? urgent)
    {
        var driver = new AntiEntropyDriver(_clock, fault => throw fault, () => false);
        var round = new ShardComparisons(new Prng(1), new(new Prng(1)), _ => false).Round;
        driver.Start(now => _wasAbsent.Enqueue(round.Observe(lacksRoom: false, now)), _ => null, urgent);
        return driver;
    }

    /// <summary>Lets the driver's next sleeps pass, and returns their lengths in milliseconds.</summary>
    private async Task<List<double>> SleepsAsync(int count)
    {
        var sleeps = new double[count];
        for (var i = 0; i < count; i++)
        {
            _clock.Time.Advance(Ms(sleeps[i] = await _clock.NextSleepAsync()));
        }

        return [.. sleeps];
    }

    /// <summary>Reports each timer, so that the test moves the clock only while the driver sleeps.</summary>
    private sealed class WatchedClock : TimeProvider
    {
        private readonly Channel<TimeSpan> _sleeps = Channel.CreateUnbounded<TimeSpan>();

        public FakeClock Time { get; } = new();

        public override long TimestampFrequency => Time.TimestampFrequency;

        public override long GetTimestamp() => Time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = Time.CreateTimer(callback, state, dueTime, period);
            _sleeps.Writer.TryWrite(dueTime);
            return timer;
        }

        public async Task<double> NextSleepAsync() =>
            (await _sleeps.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60))).TotalMilliseconds;
    }
}
