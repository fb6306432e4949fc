using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;
using static Trefoil.Unit.Sharding.Ranges.RangeCluster;

namespace Trefoil.Unit.Sharding.Ranges;

/// <summary>Ranges change only by commands that name what their proposer saw, and somebody always serves them.</summary>
public sealed class RangeRulesTests
{
    [Fact]
    public void Ranges_are_defined_once_and_for_members_that_keep_assertions()
    {
        var cluster = new RangeCluster(3);
        cluster.Keep(3, keeps: false);
        Assert.Equal(Refused(Refusals.KeepsNone(NodeRecord.RespIdOf(Member(3)), RangeKind.Assertions)), cluster.Define([1], [3]));
        Assert.Equal(Refused(Refusals.UnknownNode(NodeRecord.RespIdOf(Member(9)))), cluster.Define([9]));
        Assert.Equal(Refused(Refusals.InvalidOwners), cluster.Define([1, 1]));
        Assert.Equal(Refused(Refusals.InvalidOwners), cluster.Define([1], []));
        Assert.Equal(Refused(Refusals.InvalidShardCount), cluster.Define());

        Assert.Equal(CommandResult.Ok, cluster.Define([1, 2], [2, 1]));

        Assert.Equal([Serving(1), Serving(2)], Assert.Single(cluster.Map.Of(1)).Owners);
        Assert.Equal(Refused(Refusals.RangesDefined), cluster.Define([1]));
    }

    [Fact]
    public void A_split_gives_the_right_part_a_new_id_and_both_a_new_generation()
    {
        var cluster = new RangeCluster(1, [1], [1]);

        Assert.Equal(new CommandResult.Done(3), cluster.Split(1, "m"));

        var parts = cluster.Map.Of(0);
        Assert.Equal(["range 1 of shard 0 [, m) at 4", "range 3 of shard 0 [m, ∞) at 4"], parts.Select(part => part.ToString()));
        Assert.Equal(4UL, cluster.Topology.Version);
    }

    [Fact]
    public void A_split_key_leaves_no_part_empty()
    {
        var cluster = new RangeCluster(1, [1]);
        Assert.Equal(Refused(Refusals.InvalidSplitKey), cluster.Split(1, ""));
        cluster.Split(1, "m");

        Assert.Equal(Refused(Refusals.InvalidSplitKey), cluster.Split(1, "m"));
        Assert.Equal(Refused(Refusals.InvalidSplitKey), cluster.Split(2, "m"));
        Assert.Equal(Refused(Refusals.InvalidSplitKey), cluster.Split(2, "a"));
        Assert.Equal(Refused(Refusals.InvalidSplitKey), cluster.Split(2, new string('z', RangeDescriptor.MaxBoundBytes + 1)));
        Assert.Equal(new CommandResult.Done(3), cluster.Split(2, "m\0"));
    }

    [Fact]
    public void A_cluster_holds_a_limited_number_of_ranges()
    {
        var cluster = new RangeCluster(1, [.. Enumerable.Repeat(new[] { 1 }, MetaRange.MaxShards)]);
        for (var i = MetaRange.MaxShards; i < MetaRange.MaxRanges; i++)
        {
            Assert.IsType<CommandResult.Done>(cluster.Split(1, $"{MetaRange.MaxRanges - i:d5}"));
        }

        Assert.Equal(Refused(Refusals.TooManyRanges), cluster.Split(2, "a"));
        Assert.True(Topology.TryDecode(cluster.Topology.Encode(), out var read));
        Assert.Equal(cluster.Topology, read);
    }

    [Fact]
    public void Only_neighbours_with_the_same_owners_are_merged()
    {
        var cluster = new RangeCluster(2, [1, 2], [1, 2]);
        cluster.Split(1, "m"); // 1 | 3
        cluster.Split(3, "t"); // 1 | 3 | 4
        Assert.Equal(Refused(Refusals.NotNeighbours), cluster.Merge(1, 4));
        Assert.Equal(Refused(Refusals.NotNeighbours), cluster.Merge(3, 1));
        Assert.Equal(Refused(Refusals.NotNeighbours), cluster.Merge(4, 2));
        Assert.Equal(Refused(Refusals.RangeChanged), cluster.Merge(1, 9));
        cluster.Move(3, 2);
        Assert.Equal(Refused(Refusals.OwnersDiffer), cluster.Merge(1, 3));
        cluster.Move(3, 2, 1);
        Assert.Equal(Refused(Refusals.OwnersDiffer), cluster.Merge(1, 3)); // Node 1 serves only one of them.
        cluster.CaughtUp(3, 1);

        Assert.Equal(CommandResult.Ok, cluster.Merge(1, 3));

        Assert.Equal([1UL, 4UL], cluster.Map.Of(0).Select(range => range.Id));
        Assert.Same(cluster.Map.Of(0)[0], cluster.Map.Find(1UL));
    }

    [Fact]
    public void A_new_owner_serves_when_it_has_caught_up_and_the_old_one_goes_after_that()
    {
        var cluster = new RangeCluster(2, [1]);
        Assert.Equal(Refused(Refusals.NobodyServes), cluster.Move(1, 2));

        Assert.Equal(CommandResult.Ok, cluster.Move(1, 1, 2));
        Assert.Equal([Serving(1), Coming(2)], cluster.Map.Find(1UL)!.Owners);
        Assert.Equal(Refused(Refusals.NobodyServes), cluster.Move(1, 2));

        Assert.Equal(CommandResult.Ok, cluster.CaughtUp(1, 2));
        Assert.Equal(CommandResult.Ok, cluster.Move(1, 2));
        Assert.Equal([Serving(2)], cluster.Map.Find(1UL)!.Owners);
    }

    [Fact]
    public void Whoever_saw_an_older_generation_changes_nothing()
    {
        var cluster = new RangeCluster(2, [1]);
        var old = cluster.GenerationOf(1);
        cluster.Move(1, 1, 2);
        var map = cluster.Map;

        Assert.Equal(Refused(Refusals.RangeChanged), cluster.Cluster.Do(id => new TopologyCommand.SplitRange(id, 1, old, Bytes("m"))));
        Assert.Equal(Refused(Refusals.RangeChanged), cluster.Cluster.Do(id => new TopologyCommand.MoveRange(id, 1, old, [Member(1)])));
        Assert.Equal(Refused(Refusals.RangeChanged), cluster.Cluster.Do(id => new TopologyCommand.RangeCaughtUp(id, 1, old, Member(2))));
        Assert.Same(map, cluster.Map);
    }

    [Fact]
    public void Without_its_last_serving_owner_a_range_is_served_by_whoever_has_something_of_it()
    {
        var cluster = new RangeCluster(3, [1], [1]);
        cluster.Move(1, 1, 2, 3);

        cluster.Cluster.Remove(1);

        Assert.Equal([Serving(2), Serving(3)], cluster.Map.Find(1UL)!.Owners);
        Assert.Empty(cluster.Map.Find(2UL)!.Owners);
        Assert.Equal(CommandResult.Ok, cluster.Move(2, 3));
        Assert.Equal([Serving(3)], cluster.Map.Find(2UL)!.Owners);
    }

    [Fact]
    public void A_member_that_joins_again_has_to_catch_up()
    {
        var cluster = new RangeCluster(2, [1, 2], [2]);

        cluster.Cluster.Join(2);

        Assert.Equal([Serving(1), Coming(2)], cluster.Map.Find(1UL)!.Owners);
        Assert.Equal([Serving(2)], cluster.Map.Find(2UL)!.Owners);
        Assert.True(cluster.Topology.Find(Member(2))!.KeepsAssertions);
    }

    [Fact]
    public void Where_nobody_keeps_assertions_a_topology_has_the_bytes_it_had_before_there_were_any()
    {
        const string BeforeRanges =
            "04020000000000000007000000000000000704746573740103020000000000000001000000000000000101093132372e302e302e3100591b0000000000000000000000";
        var cluster = Of(2);
        Assert.StartsWith(BeforeRanges, Convert.ToHexStringLower(cluster.Topology.Encode()), StringComparison.Ordinal);
        Assert.True(Topology.TryDecode(cluster.Topology.Encode(), out var read));
        Assert.Equal(0, read.Ranges.ShardCount);

        cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.Assertions, Member(2), true));

        Assert.Equal(5, cluster.Topology.Encode()[0]);
        Assert.True(Topology.TryDecode(cluster.Topology.Encode(), out read));
        Assert.Equal([false, true], read.Nodes.Select(node => node.KeepsAssertions));
    }
}
