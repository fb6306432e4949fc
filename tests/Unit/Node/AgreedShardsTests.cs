using Trefoil.Node.TimeSeries;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>When a node says that it keeps time series, and which map it goes by.</summary>
public sealed class AgreedShardsTests
{
    private static readonly ShardingStrategy BySeries = new ShardingStrategy.BySeries();
    private readonly List<(bool Keeps, ShardPlacement? Placement)> _announced = [];
    private bool _hasPoints;

    [Fact]
    public async Task A_node_by_itself_keeps_everything_and_has_shards_defined_only_once_it_has_points()
    {
        var cluster = new ScriptedCluster();
        var shards = Follow(cluster);
        Assert.Empty(_announced);
        Assert.Equal(cluster.Self, Assert.Single(shards.Current.Shards).Primary);

        shards.Join();
        shards.Join();
        Assert.Equal([(true, null)], _announced);
        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 0);

        Assert.Equal((false, false), (shards.Needed.IsCompleted, shards.Placed.IsCompleted));
        Assert.Single(shards.Current.Nodes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_by_itself_whose_series_are_to_lie_in_several_shards_has_them_from_its_first_point_on(bool hasPoints)
    {
        _hasPoints = hasPoints;
        var cluster = new ScriptedCluster();
        var shards = Follow(cluster);
        await cluster.ProposeAsync(id => new TopologyCommand.SetSetting(id, PointSettings.StrategyKey, "ByTime:1h"), TestContext.Current.CancellationToken);

        Assert.Equal(!hasPoints, shards.Needed.IsCompleted);
        shards.Join();
        Assert.Equal([(true, hasPoints ? new ShardPlacement(BySeries, 16) : null)], _announced); // What is there already has no place in several.
    }

    [Fact]
    public async Task A_node_in_company_keeps_nothing_until_shards_are_defined()
    {
        var cluster = new ScriptedCluster(2);
        var shards = Follow(cluster);
        Assert.Equal([(true, null)], _announced);
        Assert.Equal((true, false), (shards.Needed.IsCompleted, shards.Placed.IsCompleted));
        Assert.Equal(ShardState.Offline, Assert.Single(shards.Current.Shards).State);
        Assert.False(await shards.BecomeSoleOwnerAsync());

        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 1);

        Assert.Equal(new ShardPlacement(BySeries, 1), await shards.Placed);
        Assert.Equal(cluster.Ids[1], shards.Current.Shards[0].Primary);
        Assert.Equal([(true, null), (true, new ShardPlacement(BySeries, 1))], _announced); // Should it be alone one day, it goes on with these.
    }

    [Fact]
    public async Task A_new_owner_serves_once_it_is_promoted_in_the_generation_of_its_map()
    {
        var cluster = new ScriptedCluster(2);
        var shards = Follow(cluster);
        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 1);
        var range = cluster.Topology.TimeSeries.Of(0)[0];
        await cluster.ProposeAsync(id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, cluster.Ids), TestContext.Current.CancellationToken);
        Assert.Equal([cluster.Self], shards.Current.Shards[0].Joining);

        var learned = shards.Current.Ownership.Owned.Single();
        await cluster.ProposeAsync(
            id => new TopologyCommand.RangeCaughtUp(id, learned.Id, learned.Generation, cluster.Self),
            TestContext.Current.CancellationToken);

        Assert.Equal(2, shards.Current.Shards[0].Owners.Count);
    }

    [Fact]
    public async Task A_node_whose_points_are_placed_otherwise_than_its_new_clusters_keeps_none_of_them()
    {
        var cluster = new ScriptedCluster(2);
        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 0);
        var shards = Follow(cluster, new ShardPlacement(BySeries, 1));
        Assert.True(shards.Placed.IsCompleted);
        var other = new ScriptedCluster(2);
        await KeepAsync(other);

        cluster.Become(other);
        Assert.Equal(ShardState.Offline, shards.Current.Shards[0].State); // Nobody in the new one keeps anything yet.
        Assert.False(shards.Displaced.IsCompleted);
        await DefineAsync(cluster, new ShardingStrategy.ByMeasurement(), owner: 1);

        Assert.Equal(new ShardingStrategy.ByMeasurement(), (await shards.Displaced).Strategy);
        Assert.Equal((ShardState.Offline, BySeries), (shards.Current.Shards[0].State, shards.Current.Placement.Strategy));
        shards.Leave();
        cluster.Changed();
        Assert.Equal([true, false], _announced.Select(told => told.Keeps));
    }

    private AgreedShards Follow(ScriptedCluster cluster, ShardPlacement? placement = null) =>
        new(cluster, (keeps, placed) => _announced.Add((keeps, placed)), placement, () => _hasPoints, cluster.Topology.Find(cluster.Self)!.Endpoints, () => null);

    private static async Task KeepAsync(ScriptedCluster cluster)
    {
        foreach (var node in cluster.Ids)
        {
            await cluster.ProposeAsync(id => new TopologyCommand.KeepRanges(id, RangeKind.TimeSeries, node, true), TestContext.Current.CancellationToken);
        }
    }

    private static async Task DefineAsync(ScriptedCluster cluster, ShardingStrategy strategy, int owner) => Assert.Equal(
        CommandResult.Ok, await cluster.ProposeAsync(id => new TopologyCommand.DefineTimeSeries(id, strategy, [[cluster.Ids[owner]]]), TestContext.Current.CancellationToken));
}
