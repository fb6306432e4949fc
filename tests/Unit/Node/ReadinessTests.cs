using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Node;

/// <summary>What addresses, drain marks and failures mean for a node's claims and points.</summary>
public sealed class ReadinessTests
{
    private readonly Sharding.Cluster _cluster = Of(3);

    public ReadinessTests()
    {
        foreach (var number in Enumerable.Range(1, 3))
        {
            Move(number, At(number));
            _cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.Assertions, Member(number), true));
            _cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.TimeSeries, Member(number), true));
        }
    }

    private Topology Topology => _cluster.Topology;

    [Theory]
    [InlineData(RangeKind.Assertions)]
    [InlineData(RangeKind.TimeSeries)]
    internal void Two_of_three_owners_take_a_default_write_and_one_does_not(RangeKind kind)
    {
        Define([1, 2, 3]);

        Assert.Null(Readiness.Unwritable(Topology, kind, node => node != Member(3)));
        Assert.EndsWith("1 of 3", Readiness.Unwritable(Topology, kind, node => node == Member(1)));
    }

    [Fact]
    public void One_unavailable_range_makes_no_node_unready()
    {
        Define([1], [3]);

        Assert.Null(Readiness.Unwritable(Topology, RangeKind.TimeSeries, node => node != Member(3)));
    }

    [Fact]
    public void A_leaving_node_serves_until_it_owns_no_range_and_its_mark_goes_with_it()
    {
        Set(FeatureLevel.Key, "2");
        Define([1, 2]);
        Set(PlacementSettings.DrainPrefix + Member(2), Departures.Leaving);
        Set(PlacementSettings.DrainPrefix + Member(3), Departures.Leaving);

        Assert.Null(Readiness.Refusal(Topology, Member(2), At(2)));
        Assert.Contains("being removed", Readiness.Refusal(Topology, Member(3), At(3)));
        _cluster.Remove(3);
        Assert.False(Topology.IsDraining(Member(3)));
    }

    [Fact]
    public void A_node_at_a_new_address_serves_once_that_is_recorded()
    {
        Assert.Contains("new address", Readiness.Refusal(Topology, Member(1), At(9)));
        Move(1, At(9));
        Assert.Null(Readiness.Refusal(Topology, Member(1), At(9)));
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 1)]
    public void A_member_whose_address_is_reused_has_none_and_is_not_taken_for_replaced(int moving, int down)
    {
        Set(FeatureLevel.Key, "2");

        Move(moving, At(down));

        Assert.Equal(At(down), Topology.Endpoints()(Topology.Find(Member(moving))!));
        Assert.Equal(new NodeEndpoints(At(down).Host), Topology.Find(Member(down))!.Endpoints);
        Assert.Null(Topology.SuccessorOf(Topology.Find(Member(down))!));
    }

    [Fact]
    public void At_feature_level_1_a_reused_address_changes_no_other_member()
    {
        Move(1, At(3));

        Assert.Equal(At(3), Topology.Find(Member(3))!.Endpoints);
    }

    [Fact]
    public void A_new_node_at_an_old_address_does_not_answer_for_its_predecessor()
    {
        _cluster.Do(id => new TopologyCommand.AddNode(id, Record(4) with { Endpoints = At(3) }, []));

        Assert.Equal(0, Topology.Endpoints()(Topology.Find(Member(3))!).RpcPort);
        Assert.Equal(At(3), Topology.Endpoints()(Topology.Find(Member(4))!));
    }

    [Fact]
    public void A_store_with_the_only_copy_of_anything_is_not_repaired()
    {
        Define([1, 2], [1]);
        _cluster.Assign(1, SlotRange.All);

        Assert.All(ModelStore.All, store => Assert.False(store.HasCopies(Topology, Member(1))));
        Assert.All(ModelStore.All, store => Assert.True(store.HasCopies(Topology, Member(2))));
    }

    [Fact]
    public void A_wildcard_is_never_announced_and_announced_ports_replace_the_bound_ones()
    {
        var config = new NodeConfig { Bind = "0.0.0.0", AnnouncedPorts = new("", RespPort: 7000, SwimPort: 7003) };
        var seeded = config with { Seeds = [new HostPort("127.0.0.1", 7000)] };

        Assert.NotEqual("0.0.0.0", Announcement.WithRoutableHost(config).Announced);
        Assert.Equal(
            new NodeEndpoints("127.0.0.1", "", 7000, 18180, 18181, 18182, 7003, 8086),
            Announcement.Of(Announcement.WithRoutableHost(seeded)));
        Assert.False(Announcement.WithRoutableHost(seeded).HasOtherSeeds);
    }

    private static NodeEndpoints At(int number) => new($"10.0.0.{number}", RespPort: 6379, RpcPort: 18182);

    private void Move(int number, NodeEndpoints to) =>
        _cluster.Do(id => new TopologyCommand.UpdateNode(id, Member(number), to, ""));

    private void Set(string key, string value) => _cluster.Do(id => new TopologyCommand.SetSetting(id, key, value));

    private void Define(params int[][] owners)
    {
        IReadOnlyList<NodeId>[] shards = [.. owners.Select(numbers => numbers.Select(Member).ToList())];
        _cluster.Do(id => new TopologyCommand.DefineRanges(id, shards));
        _cluster.Do(id => new TopologyCommand.DefineTimeSeries(id, new ShardingStrategy.BySeries(), shards));
    }
}
