using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class RangeTargetsTests
{
    private readonly RangeCluster _cluster = new(3, [1, 2], [2, 3], [3, 1]);
    private readonly SyncPlan _plan = new(new Prng(1));

    [Fact]
    public void Each_range_that_is_kept_is_compared_with_each_other_owner_at_once_and_then_now_and_then()
    {
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1)), Seconds(5));

        Assert.Equal([new SyncPair(1, Member(2)), new SyncPair(3, Member(3))], Work(5));
        Assert.Empty(Work(6));
        Assert.Empty(Work(5 + SyncPlan.Interval.TotalSeconds));
        Assert.Equal(2, Work(6 + (1.5 * SyncPlan.Interval.TotalSeconds)).Count);
    }

    [Fact]
    public void A_node_that_came_back_and_one_that_missed_something_are_compared_with_at_once()
    {
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1, dead: 2)), Seconds(0));
        Assert.Equal([new SyncPair(3, Member(3))], Work(0));
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1)), Seconds(1));
        Assert.Equal([new SyncPair(1, Member(2))], Work(1));

        _plan.Hurry(Member(3), Seconds(2));

        Assert.Equal([new SyncPair(3, Member(3))], Work(2));
    }

    [Fact]
    public void A_comparison_from_before_a_node_died_does_not_postpone_those_after_its_return()
    {
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1, dead: 3)), Seconds(0));
        _plan.End(_plan.Begin(Seconds(0))!.Value, isComplete: true, Seconds(0));
        var pair = _plan.Begin(Seconds(0))!.Value;
        _plan.Update([], Seconds(1));
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1, dead: 3)), Seconds(2));

        _plan.End(pair, isComplete: true, Seconds(3));

        Assert.Null(_plan.CompleteSince(Member(2)));
        Assert.Equal([new SyncPair(1, Member(2))], Work(3));
        Assert.Equal(Seconds(3), _plan.CompleteSince(Member(2)));
    }

    [Fact]
    public void What_is_wanted_during_a_comparison_begins_again_after_it()
    {
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1, dead: 2)), Seconds(0));
        _plan.End(_plan.Begin(Seconds(0))!.Value, isComplete: true, Seconds(0));
        var pair = _plan.Begin(Seconds(0))!.Value;
        _plan.Hurry(NodeId.None, Seconds(1));
        Assert.Empty(Work(1));

        _plan.End(pair, isComplete: true, Seconds(2));

        Assert.Equal(pair, _plan.Begin(Seconds(2)));
    }

    [Fact]
    public void A_node_has_caught_up_once_every_owner_was_compared_with_or_does_not_answer()
    {
        _plan.Update(RangeTargets.Of(MapOf(_cluster, 1)), Seconds(1));
        Assert.False(_plan.IsCaughtUp(Seconds(1)));
        _plan.End(_plan.Begin(Seconds(1))!.Value, isComplete: true, Seconds(2));
        Assert.False(_plan.IsCaughtUp(Seconds(1)));

        for (var second = 2; second < 12; second++)
        {
            Work(second, isComplete: false);
        }

        Assert.True(_plan.IsCaughtUp(Seconds(1)));
        Assert.False(_plan.IsCaughtUp(Seconds(2)));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    public void Nodes_that_share_no_range_are_compared_with_as_often_as_two_whatever_their_number(int members)
    {
        _plan.Update(RangeTargets.Of(MapOf(new RangeCluster(members, [1, 2]), 1)), Seconds(0));
        Work(0);
        var compared = new List<SyncPair>();
        for (var second = 1; second <= 37_500; second++)
        {
            while (_plan.Begin(Seconds(second)) is { } pair)
            {
                compared.Add(pair);
                _plan.End(pair, isComplete: true, Seconds(second));
            }
        }

        Assert.InRange(compared.Count(pair => pair == new SyncPair(RangeTrees.Bodiless.Id, Member(2))), 950, 1050);
        Assert.InRange(compared.Count(pair => pair.Node != Member(2)), 1800, 2200);
        Assert.Equal(members - 1, compared.DistinctBy(pair => pair.Node).Count());
    }

    [Fact]
    public void A_node_that_becomes_an_owner_of_a_shared_range_is_compared_with_at_once()
    {
        _plan.Update(RangeTargets.Of(MapOf(new RangeCluster(60, [1, 2]), 1)), Seconds(0));
        Work(0);

        _plan.Update(RangeTargets.Of(MapOf(new RangeCluster(60, [1, 2, 3]), 1)), Seconds(1));
        Work(1);

        Assert.Equal(Seconds(1), _plan.CompleteSince(Member(3)));
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    /// <summary>Has all comparisons that are due done; returns those of ranges, beside what has no subject any more.</summary>
    private List<SyncPair> Work(double second, bool isComplete = true)
    {
        var done = new List<SyncPair>();
        while (_plan.Begin(Seconds(second)) is { } pair)
        {
            if (pair.Set != RangeTrees.Bodiless.Id)
            {
                done.Add(pair);
            }

            _plan.End(pair, isComplete, Seconds(second));
        }

        return done;
    }
}
