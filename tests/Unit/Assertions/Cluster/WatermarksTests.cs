using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Sync;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class WatermarksTests
{
    private readonly Watermarks _marks = new();

    [Fact]
    public void An_answer_is_final_up_to_when_this_node_has_what_each_other_owner_accepted()
    {
        var map = MapOf(new RangeCluster(3, [1, 2], [2, 3], [3, 1]), 1);

        Compare(2, 500, 1);
        Assert.Equal(0, _marks.Lowest(map)); // nothing is known of the other one
        Compare(3, 300, 3);
        Assert.Equal(300, _marks.Lowest(map));
        Compare(3, 700, 3);
        Assert.Equal(500, _marks.Lowest(map));
    }

    [Fact]
    public void An_owner_that_died_holds_it_back_until_another_has_taken_its_place()
    {
        var cluster = new RangeCluster(3, [1, 2]);
        Compare(2, 500, 1);
        Assert.Equal(500, _marks.Lowest(MapOf(cluster, 1, dead: 2)));

        Assert.Equal(0, _marks.Lowest(MapOf(new RangeCluster(3, [1, 3]), 1)));
        Compare(3, 900, 1);
        Assert.Equal(900, _marks.Lowest(MapOf(new RangeCluster(3, [1, 3]), 1)));
    }

    [Fact]
    public void A_node_whose_ranges_nobody_else_keeps_waits_for_nobody() =>
        Assert.Equal(long.MaxValue, _marks.Lowest(MapOf(new RangeCluster(2, [1], [2]), 1)));

    private void Compare(int node, long throughMs, ulong range)
    {
        _marks.Raise(new SyncPair(range, Member(node)), throughMs);
        _marks.Raise(new SyncPair(RangeTrees.Bodiless.Id, Member(node)), throughMs);
    }
}
