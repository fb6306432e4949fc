using StackExchange.Redis;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>The README's promise, with nothing but the SDK. <see cref="MachineLossTests"/> covers all models.</summary>
[Collection(FaultLane.Name)]
public sealed class NuGetClientTests
{
    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task StackExchange_Redis_reads_every_key_after_the_primary_and_its_disk_are_lost() => LoseAsync();

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task It_does_so_as_a_cluster_client_too() => LoseAsync("--sharded");

    private static async Task LoseAsync(params string[] mode)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, [.. mode, "--assertions", "false", "--timeseries", "false"]);
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        await using var redis = await WriteLedger.ConnectAsync(nodes.All);
        var database = redis.GetDatabase();
        string[] keys = [.. Enumerable.Range(0, 200).Select(i => $"key:{i}")];
        Assert.All(await Task.WhenAll(keys.Select(key => database.StringSetAsync(key, key))), Assert.True);

        shard[0].Destroy();

        await Eventually.See("failover", "a write", new WriteLedger(database).SetAsync, isDone => isDone, 2 * Deadline);
        var values = await Task.WhenAll(keys.Select(key => database.StringGetAsync(key, CommandFlags.DemandMaster)));
        Assert.Equal(keys, values.Select(value => value.ToString()));
    }
}
