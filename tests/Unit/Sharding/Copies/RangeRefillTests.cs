using Trefoil.Sharding.Copies;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Sharding.Copies;

public sealed class RangeRefillTests
{
    private static readonly HashSet<ulong> Owned = [1, 2, 3, 4];

    private readonly RangeRefill _refill = new(CopyProgress.Claims);

    [Fact]
    public void A_node_that_has_started_is_not_complete_until_it_has_compared_its_ranges()
    {
        _refill.Follow(Owned, [], _ => true);
        Assert.Equal("comparing with the other owners", _refill.Progress()?.Step);

        _refill.Checked();
        _refill.Advanced(items: 3, bytes: 300);
        _refill.Failed("node2", "it is down");
        Assert.Null(_refill.Progress());
    }

    [Fact]
    public void The_total_is_estimated_from_the_ranges_and_items_so_far()
    {
        _refill.Follow(Owned, Owned, _ => true);
        _refill.Tick(TimeSpan.Zero);
        _refill.Lacks(1, Member(2), there: 100, here: 0);
        _refill.Advanced(items: 50, bytes: 500);
        _refill.Tick(TimeSpan.FromSeconds(1));

        Assert.Equal(new CopyProgress("claims", "copying 4 of 4 ranges", 500, 4000, 500, null), _refill.Progress());
    }

    [Fact]
    public void A_failure_is_the_obstacle_until_a_comparison_advances()
    {
        _refill.Follow(Owned, [1], _ => true);
        _refill.Failed("node2", "It is down.");
        Assert.StartsWith(
            "The copy from node2 failed: It is down. This node keeps trying", _refill.Progress()!.Obstacle);

        _refill.Advanced(items: 0, bytes: 0);
        Assert.Null(_refill.Progress()!.Obstacle);
    }

    [Fact]
    public void Agreeing_with_another_wiped_owner_completes_no_copy()
    {
        _refill.Follow(Owned, [], _ => true);
        _refill.Checked();
        _refill.Lacks(1, Member(2), there: 100, here: 0);

        _refill.Compared(1, Member(3), there: 0);
        Assert.Equal("copying 1 of 4 ranges", _refill.Progress()?.Step);

        _refill.Compared(1, Member(3), there: 99);
        Assert.Null(_refill.Progress());
    }

    [Fact]
    public void A_source_that_has_been_removed_is_not_waited_for()
    {
        _refill.Follow(Owned, [], _ => true);
        _refill.Checked();
        _refill.Lacks(1, Member(2), there: 100, here: 0);

        _refill.Follow(Owned, [], node => node != Member(2));

        Assert.Null(_refill.Progress());
    }

    [Fact]
    public void A_copy_without_a_running_source_says_so()
    {
        _refill.Follow(Owned, [1], _ => true);
        _refill.LacksSource = true;

        Assert.StartsWith("No running node has a complete copy.", _refill.Progress()!.Obstacle);
    }

    [Fact]
    public void A_range_that_has_moved_away_is_not_lacking()
    {
        _refill.Follow(Owned, [], _ => true);
        _refill.Checked();
        _refill.Lacks(1, Member(2), there: 100, here: 0);

        _refill.Follow(new HashSet<ulong> { 2 }, [], _ => true);
        _refill.Lacks(1, Member(2), there: 100, here: 0);

        Assert.Null(_refill.Progress());
    }
}
