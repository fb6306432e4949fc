using System.Globalization;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Sharding.Routing;

/// <summary>What holds for the map of any cluster file.</summary>
public sealed class ShardRouterTests
{
    private static readonly Config Files = Seeded.Config.WithMaxTest(200);

    [Fact]
    public void Each_shard_has_one_primary_and_no_owner_twice() => ForAnyFile((file, map, _) =>
    {
        for (var shard = 0; shard < file.ShardCount; shard++)
        {
            var owners = map.Shards[shard].Owners;
            Assert.Equal(file.PrimaryOf(shard).Record.Id, owners[0]);
            Assert.Equal(file.ReplicasOf(shard).Select(node => node.Record.Id), owners.Skip(1));
            Assert.Equal(owners.Count, owners.Distinct().Count());
            Assert.Single(map.Nodes, node => map.PrimaryShardsOf(node.Id).Contains(map.Shards[shard]));
        }
    });

    [Fact]
    public void Shards_of_a_node_are_those_that_name_it() => ForAnyFile((_, map, _) =>
    {
        foreach (var node in map.Nodes)
        {
            Assert.Equal(map.Shards.Where(shard => shard.Owners.Contains(node.Id)), map.ShardsOf(node.Id));
            Assert.Subset(map.ShardsOf(node.Id).ToHashSet(), map.PrimaryShardsOf(node.Id).ToHashSet());
        }

        Assert.Equal(map.Shards.Sum(shard => shard.Owners.Count), map.Nodes.Sum(node => map.ShardsOf(node.Id).Count()));
        Assert.Equal(map.ShardsOf(map.Self).Select(shard => shard.Id), map.Shards.Where(shard => map.Holds(shard.Id)).Select(shard => shard.Id));
        Assert.Equal(map.LocalPrimaryShards.Select(shard => shard.Id), map.Shards.Where(shard => map.IsPrimaryFor(shard.Id)).Select(shard => shard.Id));
    });

    [Fact]
    public void A_point_goes_where_its_placement_says_whoever_asks() => ForAnyFile((file, map, random) =>
    {
        foreach (var node in file.Nodes)
        {
            var (measurement, series, time) = (random.Next(), random.Next(), (long)random.Next());
            var other = ShardRouter.Of(file with { Self = node });

            Assert.Equal(map.Placement.ShardOf(measurement, series, time), map.Route(measurement, series, time).Id);
            Assert.Equal(map.Route(measurement, series, time).Owners, other.Route(measurement, series, time).Owners);
        }
    });

    [Fact]
    public void A_map_with_a_shard_missing_is_refused()
    {
        var map = ShardRouter.Of(Draw(new Prng(7)));
        Assert.Throws<ArgumentException>(() => new ShardRouter(map.Self, map.Placement, map.Mode, map.Nodes, map.Shards.Skip(1)));
    }

    private static void ForAnyFile(Action<ClusterFile, ShardRouter, Prng> holds) => Prop.ForAll<int>(seed =>
    {
        var random = new Prng((ulong)seed);
        var file = Draw(random);
        holds(file, ShardRouter.Of(file), random);
    }).Check(Files);

    /// <summary>One to six nodes, up to forty shards, each with a primary and some of the others as replicas, any strategy.</summary>
    private static ClusterFile Draw(Prng random)
    {
        var (nodes, shards) = (random.Below(6) + 1, random.Below(40) + 1);
        var primaries = Enumerable.Range(0, shards).Select(_ => random.Below(nodes)).ToArray();
        string[] strategies = ["\"BySeries\"", "\"ByMeasurement\"", "{ ByTime = { duration_nanos = 60 } }", "{ Composite = { time_duration_nanos = 7 } }"];
        var text = string.Create(CultureInfo.InvariantCulture, $"node_id = \"n{random.Below(nodes)}\"\nshard_count = {shards}\nsharding_strategy = {strategies[random.Below(4)]}\n");
        text += "replication_factor = 1\n";
        for (var node = 0; node < nodes; node++)
        {
            var own = Enumerable.Range(0, shards).Where(shard => primaries[shard] == node);
            var copies = Enumerable.Range(0, shards).Where(shard => primaries[shard] != node && random.Below(2) == 0);
            text += $"[[nodes]]\nid = \"n{node}\"\naddress = \"h{node}:1\"\nshards = [{string.Join(',', own)}]\nreplica_shards = [{string.Join(',', copies)}]\n";
        }

        return Assert.IsType<ClusterFileResult.Loaded>(ClusterFile.Read(text, "cluster.toml")).File;
    }
}
