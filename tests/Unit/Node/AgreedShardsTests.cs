using Trefoil.Node.TimeSeries;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>When a node says that it keeps time series, and which map it goes by.</summary>
public sealed class AgreedShardsTests : IDisposable
{
    private static readonly ShardingStrategy BySeries = new ShardingStrategy.BySeries();
    private static readonly ShardPlacement One = new(BySeries, 1);
    private readonly List<(bool Keeps, ShardPlacement? Placement)> _announced = [];
    private SeriesWorld _world = new();

    public AgreedShardsTests() => _world.Start();

    public void Dispose() => _world.Dispose();

    [Fact]
    public async Task A_lone_node_has_shards_defined_once_it_needs_them_and_waits_until_its_store_has_them()
    {
        var cluster = new ScriptedCluster();
        var shards = Follow(cluster);
        Assert.Empty(_announced);
        Assert.True(shards.Serving.IsCompleted);

        shards.Need();
        shards.Need();
        Assert.Equal([(true, null)], _announced);
        var serving = shards.Serving;
        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 0);
        Assert.Equal(ShardState.Offline, Assert.Single(shards.Current.Shards).State);
        Place(shards);
        Assert.False(serving.IsCompleted);
        shards.Open();

        Assert.True(serving.IsCompleted);
        Assert.Equal(cluster.Self, Assert.Single(shards.Current.Shards).Primary);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Points_that_were_stored_without_shards_keep_their_series_whole(bool hasPoints)
    {
        if (hasPoints)
        {
            Store(placement: null);
        }

        var cluster = new ScriptedCluster();
        await cluster.ProposeAsync(id => new TopologyCommand.SetSetting(id, PointSettings.StrategyKey, "ByTime:1h"), TestContext.Current.CancellationToken);

        Follow(cluster).Need();

        Assert.Equal([(true, hasPoints ? new ShardPlacement(BySeries, 16) : null)], _announced);
    }

    [Fact]
    public async Task A_node_in_company_keeps_nothing_until_shards_are_defined()
    {
        var cluster = new ScriptedCluster(2);
        var shards = Follow(cluster);
        Assert.Equal([(true, null)], _announced);
        Assert.Equal((false, null), (shards.Serving.IsCompleted, shards.Offered));
        Assert.Equal(ShardState.Offline, Assert.Single(shards.Current.Shards).State);

        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 1);
        Place(shards);

        Assert.Equal(cluster.Ids[1], shards.Current.Shards[0].Primary);
        Assert.Equal([(true, null), (true, One)], _announced); // Should it be alone one day, it goes on with these.
    }

    [Fact]
    public async Task A_new_owner_serves_once_it_is_promoted_in_the_generation_of_its_map()
    {
        Store(One);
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
        Store(One);
        var cluster = new ScriptedCluster(2);
        await KeepAsync(cluster);
        await DefineAsync(cluster, BySeries, owner: 0);
        var shards = Follow(cluster);
        shards.Open();
        Assert.True(shards.Serving.IsCompleted);
        var other = new ScriptedCluster(2);
        await KeepAsync(other);

        cluster.Become(other);
        Assert.Equal(ShardState.Offline, shards.Current.Shards[0].State); // Nobody in the new one keeps anything yet.
        var (serving, changed) = (shards.Serving, shards.Changed);
        await DefineAsync(cluster, new ShardingStrategy.ByMeasurement(), owner: 1);

        Assert.Equal((true, false, false), (changed.IsCompleted, shards.Fits(shards.Offered!), serving.IsCompleted));
        Assert.Equal((ShardState.Offline, BySeries), (shards.Current.Shards[0].State, shards.Current.Placement.Strategy));
        shards.Leave();
        cluster.Changed();
        Assert.True(serving.IsCompleted);
        Assert.Equal([true, false], _announced.Select(told => told.Keeps));
    }

    private AgreedShards Follow(ScriptedCluster cluster) =>
        new(cluster, _world.Store, (keeps, placed) => _announced.Add((keeps, placed)), () => null);

    private void Store(ShardPlacement? placement)
    {
        _world.Dispose();
        _world = SeriesWorld.Open(placement);
        _world.Write("m v=1 1");
    }

    private void Place(AgreedShards shards)
    {
        Assert.Null(_world.Store.Place(shards.Offered!.Placement, SeriesWorld.At(1)));
        shards.Look();
    }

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
