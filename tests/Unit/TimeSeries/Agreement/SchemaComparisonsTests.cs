using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Agreement;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Agreement;

public sealed class SchemaComparisonsTests
{
    [Theory]
    [InlineData(3, false)]
    [InlineData(24, false)]
    [InlineData(200, false)]
    [InlineData(200, true)]
    public void A_node_compares_about_twice_in_five_seconds_whatever_the_size_of_the_cluster(int nodes, bool areDown)
    {
        var self = new NodeId(1, 0);
        var alone = OneNode.Map(self, new NodeEndpoints("10.0.0.1", RespPort: 1, RpcPort: 2, SwimPort: 3));
        var members = Enumerable.Range(0, nodes).Select(i => alone.Nodes.Single() with { Id = new(1, (ulong)i) });
        var comparisons = new SchemaComparisons(new Prng(1));
        comparisons.Follow(new ShardRouter(self, alone.Placement, alone.Mode, members, alone.Shards), TimeSpan.Zero);

        var begun = new List<TimeSpan>();
        for (var now = TimeSpan.Zero; now.TotalSeconds < 3000; now += TimeSpan.FromMilliseconds(100))
        {
            while (comparisons.Begin(now) is { } comparison)
            {
                begun.Add(now);
                if (areDown && comparison.Session.Next() is not null)
                {
                    comparison.Session.Handle(new SyncAnswer.Refused("down"));
                }

                comparisons.End(comparison, now);
            }

            Assert.True(comparisons.HasLooked);
        }

        Assert.InRange(begun.Count(at => at.TotalSeconds >= 1000), 700, 900);
    }
}
