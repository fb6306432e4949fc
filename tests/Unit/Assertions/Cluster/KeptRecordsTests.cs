using Trefoil.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Copies that wait for a member on another one's disk.</summary>
public sealed class KeptRecordsTests
{
    [Fact]
    public void What_was_kept_for_a_member_goes_to_it_and_nobody_else()
    {
        var map = ClusterMapTests.MapOf(new RangeCluster(4, [2, 3, 4]), 1, dead: 2);

        Assert.Equal([Member(2)], KeptRecords.Takers(map, Member(2)).Select(peer => peer.Id));
    }

    [Fact]
    public void Writes_that_count_as_no_copy_wait_for_a_dead_owner_and_are_dropped_for_any_other_node()
    {
        var routes = new MissedClaimRoutes(() => ClusterMapTests.MapOf(new RangeCluster(4, [2, 3]), 1, dead: 2));

        Assert.Equal((true, false), (routes.IsMember(Member(2)), routes.IsUp(Member(2))));
        Assert.Equal((false, false), (routes.IsMember(Member(4)), routes.IsMember(Member(9))));
        Assert.Empty(routes.ToOwners(new(Member(4), [new byte[1]], 1)));
    }

    /// <summary>It was one of two copies, and whoever had the other may be lost by then, before the new owners have compared with it.</summary>
    [Fact]
    public void An_acknowledged_write_that_was_kept_for_a_member_is_not_thrown_away_when_that_member_is_removed()
    {
        var map = ClusterMapTests.MapOf(new RangeCluster(4, [2, 3, 4]), 1);

        Assert.Equal([Member(2), Member(3), Member(4)], KeptRecords.Takers(map, Member(9)).Select(peer => peer.Id));
    }
}
