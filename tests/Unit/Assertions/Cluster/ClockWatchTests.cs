using Trefoil.Assertions.Cluster;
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
}
