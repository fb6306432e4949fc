using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Primitives;

public sealed class RetryScheduleTests
{
    private static readonly RetrySchedule Doubling = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500));

    [Fact]
    public void Pauses_begin_after_the_immediate_retries_and_end_with_the_attempts() => Assert.Equal(
        [0, 0, 20, 40, 80, 160, 320, 500, 500, null],
        Enumerable.Range(1, 10).Select(failures =>
            (Doubling with { Immediate = 2, MaxAttempts = 10 }).After(failures)?.Milliseconds));

    [Theory]
    [InlineData(980, true)]
    [InlineData(981, false)]
    public void No_attempt_begins_after_the_deadline(int elapsedMs, bool retries) => Assert.Equal(
        retries,
        (Doubling with { Deadline = TimeSpan.FromSeconds(1) }).After(1, TimeSpan.FromMilliseconds(elapsedMs)).HasValue);

    [Fact]
    public void Pauses_are_anywhere_below_a_limit_that_doubles()
    {
        var random = new Prng(1);
        foreach (var (failures, limit) in new[] { (1, 20), (2, 40), (3, 80), (10, 500), (1000, 500) })
        {
            var pauses = Enumerable.Range(0, 1000)
                .Select(_ => Doubling.Jittered(failures, random)!.Value.TotalMilliseconds).ToList();
            Assert.All(pauses, pause => Assert.InRange(pause, 0, limit));
            Assert.True(pauses.Min() < limit * 0.1 && pauses.Max() > limit * 0.9, $"{pauses.Min()}..{pauses.Max()} of {limit}");
        }
    }
}
