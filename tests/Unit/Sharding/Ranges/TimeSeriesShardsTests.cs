using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Sharding.Ranges;

/// <summary>Shards of time series are ranges that never split: what members agree on, and the router that each makes of it.</summary>
public sealed class TimeSeriesShardsTests
{
    private const long Hour = 3_600_000_000_000;

    [Fact]
    public void Shards_are_defined_once_and_for_members_that_keep_time_series()
    {
        var cluster = Of(3);
        Assert.Equal(Refused(Refusals.KeepsNone(NodeRecord.RespIdOf(Member(1)), RangeKind.TimeSeries)), Define(cluster, [1]));
        Keep(cluster, 1, 2);

        Assert.Equal(CommandResult.Ok, Define(cluster, [1], [2, 1]));

        Assert.Equal(new ShardPlacement(new ShardingStrategy.ByTime(Hour), 2), cluster.Topology.Placement);
        Assert.Equal([Member(1), Member(2)], cluster.Topology.TimeSeries.Of(1)[0].Owners.Select(owner => owner.Node));
        Assert.Equal(Refused(Refusals.TimeSeriesDefined), Define(cluster, [1]));
        Assert.Equal(0, cluster.Topology.Ranges.ShardCount);
    }

    [Fact]
    public void Ranges_of_assertions_and_shards_of_time_series_have_ids_of_their_own_and_owners_of_their_own()
    {
        var cluster = new RangeCluster(3, [1], [2]);
        Keep(cluster.Cluster, 2, 3);
        Define(cluster.Cluster, [2], [3]);
        Assert.Equal([3UL, 4UL], cluster.Topology.TimeSeries.Ranges.Select(shard => shard.Id));

        Assert.Equal(Refused(Refusals.KeepsNone(NodeRecord.RespIdOf(Member(1)), RangeKind.TimeSeries)), Move(cluster.Cluster, 0, 1, 2));
        Assert.Equal(CommandResult.Ok, Move(cluster.Cluster, 0, 2, 3));
        cluster.Cluster.Remove(2);

        Assert.Equal([Member(3)], cluster.Topology.TimeSeries.Of(0)[0].Owners.Select(owner => owner.Node));
        Assert.Empty(cluster.Topology.Ranges.Of(1)[0].Owners);
        Assert.True(Topology.TryDecode(cluster.Topology.Encode(), out var read));
        Assert.Equal(cluster.Topology, read);
    }

    [Fact]
    public void Where_nobody_keeps_time_series_a_topology_has_the_bytes_it_had_before_there_were_any()
    {
        var cluster = new RangeCluster(2, [1]);
        Assert.Equal(5, cluster.Topology.Encode()[0]);

        Keep(cluster.Cluster, 2);

        Assert.Equal(6, cluster.Topology.Encode()[0]);
        Assert.True(Topology.TryDecode(cluster.Topology.Encode(), out var read));
        Assert.Equal([false, true], read.Nodes.Select(node => node.KeepsTimeSeries));
        cluster.Cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.TimeSeries, Member(2), false));
        Assert.Equal(5, cluster.Topology.Encode()[0]);
    }

    [Fact]
    public void The_router_of_a_cluster_names_its_owners_and_how_they_acknowledge()
    {
        var cluster = Of(4);
        Assert.Null(ShardRouter.Of(cluster.Topology, Member(1)));
        Keep(cluster, 1, 2, 3);
        Define(cluster, [1, 2, 3], [2]);

        var map = ShardRouter.Of(cluster.Topology, Member(2))!;

        Assert.Equal((ReplicationMode.Quorum, 2), (map.Mode, map.Placement.ShardCount));
        Assert.Equal([Member(1), Member(2), Member(3)], map.Nodes.Select(node => node.Id));
        Assert.Equal([ShardState.Active, ShardState.Active], map.Shards.Select(shard => shard.State));
        Assert.Equal([0, 1], map.LocalShards.Select(shard => shard.Id));
        Assert.Equal([1], map.Route(0, 0, Hour).Owners.Select(owner => (int)owner.Low - 1));
        cluster.Do(id => new TopologyCommand.SetSetting(id, "timeseries_replication_mode", "synchronous"));
        Assert.Equal(ReplicationMode.Synchronous, ShardRouter.Of(cluster.Topology, Member(2))!.Mode);
    }

    [Fact]
    public void A_new_owner_joins_gets_what_is_written_and_counts_when_it_has_caught_up()
    {
        var cluster = Of(2);
        Keep(cluster, 1, 2);
        Define(cluster, [1]);
        Move(cluster, 0, 1, 2);

        var shard = ShardRouter.Of(cluster.Topology, Member(1))!.Shards[0];
        Assert.Equal((ShardState.Rebalancing, Member(1)), (shard.State, shard.Primary));
        Assert.Equal([Member(1)], shard.Owners);
        Assert.Equal([Member(2)], shard.Joining);

        cluster.Do(id => new TopologyCommand.RangeCaughtUp(id, cluster.Topology.TimeSeries.Of(0)[0].Id, shard.Generation, Member(2)));
        shard = ShardRouter.Of(cluster.Topology, Member(1))!.Shards[0];
        Assert.Equal((ShardState.Active, 2, 0), (shard.State, shard.Owners.Count, shard.Joining.Count));
    }

    [Fact]
    public void Shards_without_a_living_primary_have_the_next_owner_as_theirs_until_it_returns()
    {
        var cluster = Of(3);
        Keep(cluster, 1, 2, 3);
        Define(cluster, [1, 2, 3], [1, 2, 3], [1, 2, 3], [1]);
        NodeId[] Primaries() => [.. ShardRouter.Of(cluster.Topology, Member(1))!.Shards.Select(shard => shard.Primary)];
        var before = Primaries();
        Assert.Equal(3, before.Distinct().Count());

        cluster.Do(id => new TopologyCommand.MarkAway(id, Member(1), true));

        Assert.DoesNotContain(Member(1), Primaries()[..3]);
        Assert.Equal(Member(1), Primaries()[3]); // Nobody else has what is in it.
        Assert.Equal(before.Where(node => node != Member(1)), Primaries().Where((_, shard) => before[shard] != Member(1)));
        cluster.Do(id => new TopologyCommand.MarkAway(id, Member(1), false));
        Assert.Equal(before, Primaries());
    }

    [Fact]
    public void A_shard_of_which_all_owners_have_left_is_offline()
    {
        var cluster = Of(2);
        Keep(cluster, 1, 2);
        Define(cluster, [2]);
        cluster.Remove(2);

        var shard = ShardRouter.Of(cluster.Topology, Member(1))!.Shards[0];

        Assert.Equal((ShardState.Offline, false, 0), (shard.State, shard.TakesReads, shard.Owners.Count));
    }

    [Theory]
    [InlineData("BySeries", "BySeries { }")]
    [InlineData("ByTime:90s", "ByTime { DurationNanos = 90000000000 }")]
    [InlineData("Composite:2w", "Composite { TimeDurationNanos = 1209600000000000 }")]
    [InlineData("ByTime:0h", null)]
    [InlineData("ByTime:h", null)]
    [InlineData("ByTime:16000w", null)]
    [InlineData("ByTime:5", null)]
    [InlineData("bytime", null)]
    public void Settings_have_strategies_in_words(string text, string? strategy)
    {
        Assert.Equal(strategy, ShardingStrategy.Parse(text)?.ToString());
        Assert.Equal(strategy is null ? null : text, ShardingStrategy.Parse(text)?.ToText());
        var result = Of(1).Do(id => new TopologyCommand.SetSetting(id, PointSettings.StrategyKey, text));
        Assert.Equal(strategy is null ? Refused($"ERR timeseries_strategy must be {ShardingStrategy.Forms}") : CommandResult.Ok, result);
    }

    private static void Keep(Cluster cluster, params int[] numbers) =>
        Assert.All(numbers, number => Assert.Equal(CommandResult.Ok, cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.TimeSeries, Member(number), true))));

    private static CommandResult Define(Cluster cluster, params int[][] owners) =>
        cluster.Do(id => new TopologyCommand.DefineTimeSeries(id, new ShardingStrategy.ByTime(Hour), [.. owners.Select(Members)]));

    private static CommandResult Move(Cluster cluster, int shard, params int[] owners)
    {
        var range = cluster.Topology.TimeSeries.Of(shard)[0];
        return cluster.Do(id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, Members(owners)));
    }

    private static NodeId[] Members(int[] numbers) => [.. numbers.Select(Member)];
}
