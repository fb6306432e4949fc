using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>Start it three times, lose a machine, lose nothing.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class MachineLossTests(ITestOutputHelper output)
{
    [Fact]
    public Task Losing_the_primary_and_its_disk_loses_nothing() => LoseAsync(0);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task Losing_a_replica_and_its_disk_loses_nothing() => LoseAsync(1);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task Every_machine_can_be_lost_and_replaced_in_turn() => LoseAsync(0, 1, 2, 0, 0, 0);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_spare_replaces_a_lost_replica()
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3, "--key-replace-after", "1");
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        Assert.Equal("OK", await shard[0].RedisAsync("SET", "a", "1"));

        shard[1].Destroy();

        var spare = nodes.All.Except(shard).Single();
        Assert.Contains(spare, (await nodes.ShardsAsync(1))[0]);
        Assert.Equal("1", await RespCall.LocalAsync(spare.Port, "DBSIZE"));
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_shard_that_is_down_does_not_stop_the_other()
    {
        using var nodes = new SeededNodes("start", 6, seeds: 3, "--sharded");
        await StartAsync(nodes.All);
        var shards = await nodes.ShardsAsync(2);
        var (survivor, topology) = (shards[1][0], await shards[1][0].TopologyAsync());
        var key = Enumerable.Range(0, 100).Select(i => $"k{i}").First(name =>
            topology.OwnerOf(HashSlot.Of(System.Text.Encoding.ASCII.GetBytes(name)))!.Endpoints.RespPort == survivor.Port);
        await Eventually.See(
            "voters", "five", () => survivor.RedisAsync("INFO", "raft"), info => info.Count(c => c == ',') == 4, Deadline);

        shards[0].Take(2).ToList().ForEach(node => node.Destroy());

        await Eventually.See(
            "failure", "two failed nodes", () => survivor.RedisAsync("CLUSTER", "NODES"),
            table => table.Split(",fail ").Length == 3, Deadline);
        await Eventually.Equals("the other shard", "OK", () => survivor.RedisAsync("SET", key, "1"), Deadline);
    }

    /// <summary>Destroys the node at each position of the shard (0: the primary) under load, and starts it empty.</summary>
    private async Task LoseAsync(params int[] positions)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        (await nodes[0].InfluxAsync("CREATE DATABASE d")).Ok();
        await using var redis = await WriteLedger.ConnectAsync(nodes.All);
        var ledger = new WriteLedger(redis.GetDatabase());
        foreach (var position in positions)
        {
            using var stop = new CancellationTokenSource();
            var (victim, enough) = (shard[position], ledger.Fewest + 20);
            var writing = ledger.RunAsync(nodes.All, stop.Token);
            await Eventually.See("load", "writes", () => Task.FromResult(ledger), _ => ledger.Fewest >= enough, Deadline);

            var clock = Stopwatch.StartNew();
            victim.Destroy();
            await stop.CancelAsync();

            await Task.WhenAll(nodes.All.Where(node => node != victim).Select(AwaitWholeAsync));
            output.WriteLine($"position {position}: both survivors whole after {clock.Elapsed.TotalSeconds:F1} s, {ledger}");
            await Eventually.See("StackExchange.Redis", "a write", ledger.SetAsync, isDone => isDone, 2 * Deadline);
            output.WriteLine($"position {position}: StackExchange.Redis writes after {clock.Elapsed.TotalSeconds:F1} s");
            await writing;

            await StartAsync(victim);
            await Eventually.See("replacement", "three complete owners of everything", victim.TopologyAsync, topology =>
                topology.Nodes.Count == 3
                && topology.Ranges.Ranges.Concat(topology.TimeSeries.Ranges).All(range => range.Serving == 3), Deadline);
            shard = (await nodes.ShardsAsync(1))[0];
            await AwaitWholeAsync(victim);
        }

        Task AwaitWholeAsync(SeededNode node) =>
            Eventually.Equals($"node {node.Port}", "", () => ledger.ProblemAsync(node), Deadline);
    }
}
