using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>The leader gives ranges to members that say that they keep assertions, and shards to those that keep time series.</summary>
public sealed class RangeHostingTests
{
    [Fact]
    public void A_cluster_in_which_nobody_keeps_assertions_has_no_ranges()
    {
        var bench = ControlBench.Of(2);
        bench.Handle(0, new ControlInput.KeepsRanges(RangeKind.Assertions, false));
        var version = bench[0].Core.Topology.Version;

        bench.Run(TimeSpan.FromSeconds(10));

        Assert.Equal((0, version), (bench[0].Core.Topology.Ranges.ShardCount, bench[0].Core.Topology.Version));
    }

    [Fact]
    public void Ranges_begin_with_the_first_member_that_keeps_them_and_go_on_to_three()
    {
        var bench = ControlBench.Of(4);
        Keep(bench, 1);
        Assert.Equal(16, bench[0].Core.Topology.Ranges.ShardCount);
        Assert.All(Ranges(bench), range => Assert.Equal([new RangeOwner(ControlBench.IdOf(1), true)], range.Owners));

        Keep(bench, 0);
        Keep(bench, 3);

        Assert.All(Ranges(bench), range => Assert.Equal([0, 1, 3], range.Owners.Select(owner => (int)owner.Node.Low - 1)));
        Assert.All(Ranges(bench), range => Assert.Equal(3, range.Serving));
        var version = bench[0].Core.Topology.Version;
        bench.Run(TimeSpan.FromSeconds(60));
        Assert.Equal(version, bench[0].Core.Topology.Version);
    }

    [Fact]
    public void An_owner_that_stays_dead_is_replaced_after_the_time_that_the_settings_say()
    {
        var bench = ControlBench.Of(3);
        bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, "assertion_replicas", "2")), 0);
        bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, "assertion_replace_after", "30")), 0);
        Keep(bench, 0);
        Keep(bench, 1);
        Keep(bench, 2);
        bench.Handle(0, new ControlInput.Health(ControlBench.IdOf(2), PeerHealth.Dead));
        bench.Run(TimeSpan.FromSeconds(28));
        Assert.Contains(Ranges(bench), range => range.IsOwnedBy(ControlBench.IdOf(2)));

        Settle(bench, TimeSpan.FromSeconds(10));

        Assert.All(Ranges(bench), range => Assert.Equal([0, 1], range.Owners.Select(owner => (int)owner.Node.Low - 1)));
    }

    /// <summary>Of a member that was dead when its process started, a leader is told nothing at all.</summary>
    [Fact]
    public void An_owner_of_whom_a_new_leader_hears_nothing_is_replaced_after_the_same_time_and_not_before()
    {
        var bench = OfThree(replicas: 2);

        Lead(bench, 1);
        Settle(bench, TimeSpan.FromSeconds(25));
        Assert.Contains(Ranges(bench), range => range.IsOwnedBy(ControlBench.IdOf(2)));
        Settle(bench, TimeSpan.FromSeconds(15));

        Assert.All(Ranges(bench), range => Assert.Equal([0, 1], range.Owners.Select(owner => (int)owner.Node.Low - 1)));
    }

    /// <summary>It may have lived in between without this process' knowledge.</summary>
    [Fact]
    public void Who_leads_again_has_missed_nobody_since_the_first_time()
    {
        var bench = OfThree(replicas: 2);
        Lead(bench, 1);
        Settle(bench, TimeSpan.FromSeconds(20));
        Lead(bench, 0);
        Settle(bench, TimeSpan.FromSeconds(10));

        Lead(bench, 1);
        Settle(bench, TimeSpan.FromSeconds(20));

        Assert.Contains(Ranges(bench), range => range.IsOwnedBy(ControlBench.IdOf(2)));
    }

    [Fact]
    public void A_member_that_was_removed_while_it_was_missed_gets_ranges_when_it_is_back()
    {
        var bench = OfThree(replicas: 3);
        Lead(bench, 1);
        Settle(bench, TimeSpan.FromSeconds(20));
        bench.Await(bench.Propose(1, id => new TopologyCommand.RemoveNode(id, ControlBench.IdOf(2), 0)), 1);
        Settle(bench, TimeSpan.FromSeconds(20));

        bench.Await(bench.Meet(2, 0), 2);
        Settle(bench, TimeSpan.FromSeconds(10));

        Assert.All(Ranges(bench), range => Assert.Equal([0, 1, 2], range.Owners.Select(owner => (int)owner.Node.Low - 1)));
    }

    [Fact]
    public void A_setting_out_of_its_bounds_is_refused()
    {
        var cluster = Unit.Sharding.Cluster.Of(1);
        Assert.Equal(
            new CommandResult.Refused("ERR assertion_replicas must be a whole number from 0 to 16"),
            cluster.Do(id => new TopologyCommand.SetSetting(id, "assertion_replicas", "17")));
        Assert.Equal(CommandResult.Ok, cluster.Do(id => new TopologyCommand.SetSetting(id, "assertion_replicas", "2")));
        Assert.Equal(2, RangeSettings.Of(cluster.Topology).Replicas);
        Assert.Equal(CommandResult.Ok, cluster.Do(id => new TopologyCommand.SetSetting(id, "assertion_replicas", "")));
        Assert.Null(RangeSettings.Of(cluster.Topology).Replicas);
    }

    [Fact]
    public void Shards_of_time_series_are_placed_as_the_settings_say_and_leave_an_owner_that_stays_dead()
    {
        var bench = ControlBench.Of(4);
        foreach (var (key, value) in new[] { ("timeseries_shards", "6"), ("timeseries_replicas", "2"), ("timeseries_replace_after", "30"), ("timeseries_strategy", "ByTime:1h") })
        {
            bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, key, value)), 0);
        }

        for (var node = 0; node < 4; node++)
        {
            Keep(bench, node, RangeKind.TimeSeries);
        }

        Settle(bench, TimeSpan.FromSeconds(20));
        Assert.Equal("ByTime { DurationNanos = 3600000000000 }", bench[0].Core.Topology.Placement!.Strategy.ToString());
        Assert.Equal([3, 3, 3, 3], Shards(bench).SelectMany(shard => shard.Owners).CountBy(owner => owner.Node).Select(count => count.Value));
        Assert.All(Shards(bench), shard => Assert.Equal(2, shard.Serving));
        Assert.Equal(0, bench[0].Core.Topology.Ranges.ShardCount);

        bench.Handle(0, new ControlInput.Health(ControlBench.IdOf(3), PeerHealth.Dead));
        Settle(bench, TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(ControlBench.IdOf(3), PrimariesAt(bench, 1));
        Assert.Contains(Shards(bench), shard => shard.IsOwnedBy(ControlBench.IdOf(3)));

        Settle(bench, TimeSpan.FromSeconds(40));
        Assert.All(Shards(bench), shard => Assert.Equal((2, false), (shard.Serving, shard.IsOwnedBy(ControlBench.IdOf(3)))));

        bench.Handle(0, new ControlInput.Health(ControlBench.IdOf(3), PeerHealth.Alive));
        Settle(bench, TimeSpan.FromSeconds(20));
        Assert.Equal([3, 3, 3, 3], Shards(bench).SelectMany(shard => shard.Owners).CountBy(owner => owner.Node).Select(count => count.Value));
        Assert.Contains(ControlBench.IdOf(3), PrimariesAt(bench, 1));
    }

    [Theory]
    [InlineData(5, 5, "ByMeasurement { }")]
    [InlineData(MetaRange.MaxShards + 1, 16, "BySeries { }")]
    public void A_member_whose_points_have_shards_already_defines_the_same(int there, int defined, string strategy)
    {
        var bench = ControlBench.Of(1);
        bench.Handle(0, new ControlInput.KeepsRanges(RangeKind.TimeSeries, true) { Placement = new ShardPlacement(new ShardingStrategy.ByMeasurement(), there) });
        Settle(bench, TimeSpan.FromSeconds(5));

        Assert.Equal((defined, strategy), (bench[0].Core.Topology.Placement!.ShardCount, bench[0].Core.Topology.Placement!.Strategy.ToString()));
    }

    /// <summary>Three members that keep assertions; 0 leads. SWIM has told 1 nothing of 2. Who is missed for 30 s is replaced.</summary>
    private static ControlBench OfThree(int replicas)
    {
        var bench = new ControlBench { Hears = (node, other) => (node, other) != (1, 2) }.Grow(3);
        bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, "assertion_replicas", $"{replicas}")), 0);
        bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, "assertion_replace_after", "30")), 0);
        for (var node = 0; node < 3; node++)
        {
            Keep(bench, node);
        }

        return bench;
    }

    /// <summary>Cuts off one leader after the other until this node leads.</summary>
    private static void Lead(ControlBench bench, int wanted)
    {
        while (!IsLeader(wanted))
        {
            var leader = Enumerable.Range(0, 3).First(IsLeader);
            bench.Cut = (from, to) => from == leader || to == leader;
            while (!Enumerable.Range(0, 3).Any(node => node != leader && IsLeader(node)))
            {
                bench.Run(TimeSpan.FromMilliseconds(50));
            }

            bench.Cut = (_, _) => false;
            bench.Run(TimeSpan.FromSeconds(1));
        }

        bool IsLeader(int node) => bench[node].Core.Status().Role == "leader";
    }

    private static IEnumerable<RangeDescriptor> Ranges(ControlBench bench) => bench[0].Core.Topology.Ranges.Ranges;

    private static IEnumerable<RangeDescriptor> Shards(ControlBench bench) => bench[0].Core.Topology.TimeSeries.Ranges;

    private static IEnumerable<NodeId> PrimariesAt(ControlBench bench, int node) =>
        ShardRouter.Of(bench[node].Core.Topology, ControlBench.IdOf(node))!.Shards.Select(shard => shard.Primary);

    private static void Keep(ControlBench bench, int node, RangeKind kind = RangeKind.Assertions)
    {
        bench.Handle(node, new ControlInput.KeepsRanges(kind, true));
        Settle(bench, TimeSpan.FromSeconds(8));
    }

    /// <summary>Whoever gets a range has caught up half a second later.</summary>
    private static void Settle(ControlBench bench, TimeSpan time)
    {
        for (var end = bench.Now + time; bench.Now < end;)
        {
            bench.Run(TimeSpan.FromSeconds(0.5));
            foreach (var range in Ranges(bench).Concat(Shards(bench)).ToList())
            {
                foreach (var owner in range.Owners.Where(owner => !owner.IsServing))
                {
                    bench.Propose((int)owner.Node.Low - 1, id => new TopologyCommand.RangeCaughtUp(id, range.Id, range.Generation, owner.Node));
                }
            }
        }
    }
}
