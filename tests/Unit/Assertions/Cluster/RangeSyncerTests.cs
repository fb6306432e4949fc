using System.Collections.Concurrent;
using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class RangeSyncerTests
{
    /// <summary>Else it would never be compared again, and the node would ask others for ever before it answers.</summary>
    [Fact]
    public async Task A_range_whose_comparison_failed_inside_is_told_of_and_compared_again()
    {
        var (clock, faults, asked) = (new FakeClock(), new ConcurrentQueue<Exception>(), 0);
        using var service = LoneService.Open(clock, self: Member(1));
        using var cluster = new SilentCluster(service, () => MapOf(new RangeCluster(2, [1, 2]), 1), clock);
        var sides = new SyncSides(
            new SyncTurns(Member(1), clock), service.AnswerAsync,
            (_, request, _) => Interlocked.Increment(ref asked) <= 2 ? throw new InvalidOperationException("a mistake of ours") : service.AnswerAsync(request));

        await using (new RangeSyncer(cluster.View, service.Ranges, sides, new Prng(1), clock, (_, _, _) => { }, faults.Enqueue))
        {
            await Eventually.True("every range is compared", () =>
            {
                clock.Advance(TimeSpan.FromMilliseconds(100));
                return cluster.View.AnswersAlone;
            }, TimeSpan.FromSeconds(20));
        }

        Assert.Equal(["a mistake of ours", "a mistake of ours"], faults.Select(fault => fault.Message));
    }
}
