using Trefoil.Replication.Barriers;
using Xunit;

namespace Trefoil.Unit.Replication.Barriers;

public sealed class BarrierRoundTests
{
    private readonly BarrierWorld _world = new();

    [Fact]
    public void An_owner_that_lacks_an_acknowledged_write_lags_and_passes_once_it_arrives()
    {
        var write = _world.Write(1, 2);
        Assert.Equal((true, false), (_world.Passes(1), _world.Passes(3)));
        _world.Run(BarrierTimes.Overdue);
        Assert.True(_world[3].Lag >= BarrierTimes.Overdue);

        _world[3].Stored(write with { Recipients = [] });

        Assert.True(_world.Passes(3));
        Assert.Equal(TimeSpan.Zero, _world[3].Lag);
    }

    [Fact]
    public void A_read_asks_one_peer_and_does_not_share_a_poll_that_was_sent_before_it()
    {
        _world.Run(BarrierTimes.IdlePoll + BarrierTimes.Hedge);
        var early = _world.BeginRead(3);
        var (poll, page) = Assert.Single(_world.Step(3));
        _world.Write(1, 2);
        var late = _world.BeginRead(3);

        _world[3].Polled(poll, page, hasTimedOut: false);
        _world.Run(2 * BarrierTimes.Hedge);

        Assert.Equal((1, 0), (early.Single().Passed.Count, late.Single().Passed.Count));
    }

    [Fact]
    public void A_minority_does_not_pass()
    {
        _world.Down.Add(3);
        Assert.Equal((true, false), (_world.Passes(1), _world.Passes(3)));
        Assert.True(_world[3].LacksQuorum);
    }

    [Theory]
    [InlineData("lost write")]
    [InlineData("restart")]
    [InlineData("overflow")]
    public void Only_a_comparison_makes_up_for_what_a_journal_cannot_show(string fault)
    {
        _world.Down.Add(1);
        _world.Write(1, 2);
        for (var i = 0; fault == "overflow" && i < BarrierWorld.Capacity; i++)
        {
            _world.Write(2, 3);
        }

        if (fault == "restart")
        {
            _world.Restart(2);
        }

        Assert.False(_world.Passes(3));
        _world.Repair(3);
        Assert.True(_world.Passes(3));
    }

    [Fact]
    public void A_split_needs_no_comparison_and_an_owner_with_the_old_map_does_not_pass()
    {
        _world.Cluster.Split(1, "m");
        _world.Learn(1, 2);

        Assert.Equal((true, false), (_world.Passes(1), _world.Passes(3)));
    }

    [Fact]
    public void A_learner_is_synced_only_by_a_majority_that_knows_of_it()
    {
        _world.Cluster.Move(1, 1, 2, 3, 4);
        _world.Learn(1, 4);
        _world.Repair(4);
        Assert.False(_world[4].IsSynced(_world.Cluster.Map.Find(1)!));

        _world.Learn(2);
        _world.Repair(4);
        Assert.True(_world[4].IsSynced(_world.Cluster.Map.Find(1)!));
    }

    [Fact]
    public void An_owner_that_has_missed_a_generation_must_compare_again()
    {
        _world.Cluster.Move(1, 1, 2, 3, 4);
        _world.Learn(1, 2);
        Assert.True(_world.Passes(1));
        _world.Cluster.Move(1, 1, 2, 3);
        _world.Learn(1, 2, 3);

        Assert.Equal((true, false), (_world.Passes(1), _world.Passes(3)));
        _world.Repair(3);
        Assert.True(_world.Passes(3));
    }

    [Fact]
    public void A_write_by_an_old_map_holds_only_if_its_owners_are_the_same()
    {
        var old = _world[1].Map;
        var fence = new WriteFence(old, old.Ranges);
        _world.Cluster.Split(1, "m");
        _world.Learn(2);
        fence.Acknowledged(_world[2].Stored(_world.Write(1))!.Value);
        Assert.Equal((FenceVerdict.AwaitsMap, FenceVerdict.Holds), (fence.Check(old), fence.Check(_world[2].Map)));

        _world.Cluster.Move(1, 1, 2, 3, 4);
        _world.Learn(1);
        Assert.Equal(FenceVerdict.OwnersChanged, fence.Check(_world[1].Map));
    }

    [Fact]
    public void A_node_does_not_acknowledge_a_write_that_was_meant_for_another() =>
        Assert.Null(_world[4].Stored(WriteTag.Decode(_world.Write(1).Encode().Span)));
}
