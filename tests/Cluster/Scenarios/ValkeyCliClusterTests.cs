using System.Globalization;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Harness.RedisCliCluster;

namespace Trefoil.Cluster.Scenarios;

/// <summary>The verbs of valkey-cli --cluster. Only soak runs those that redis-cli has in the same form.</summary>
[Interop]
public sealed class ValkeyCliClusterTests
{
    private const int Keys = 500;
    private const string Atomic = "--cluster-use-atomic-slot-migration";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Valkey_cli_manages_a_cluster_and_every_key_stays()
    {
        await using var cluster = await LocalCluster.UpAsync(Soak.Times(3, 5), "--alone");
        var first = At(cluster, 1);
        await RunAsync("create", first, At(cluster, 2), At(cluster, 3), "--cluster-yes");
        var input = string.Concat(Enumerable.Range(0, Keys).Select(i => $"set key:{i} {i}\n"));
        (await Tool.RunWithInputAsync(input, "valkey-cli", "-c", "-p", $"{cluster.Resp(1)}")).Ok();
        var (from, to) = (await cluster.CallAsync(1, "cluster", "myid"), await cluster.CallAsync(2, "cluster", "myid"));
        string[] reshard = [first, "--cluster-from", from, "--cluster-to", to, "--cluster-yes", "--cluster-slots"];

        await RunAsync("reshard", [.. reshard, "20"]);
        await RunAsync("reshard", [.. reshard, "1024", Atomic]);

        await SeesAsync("info", first, "| 4417 slots |", $"[OK] {Keys} keys in 3 primaries.");
        await SeesAsync("check", first, "[OK] All nodes agree", "[OK] All 16384 slots covered.");
        Assert.Equal(Enumerable.Range(0, Keys).Select(i => $"key:{i}").Order(), (await ScanAsync(cluster)).Order());
        if (Soak.IsOn)
        {
            await OtherVerbsAsync(cluster, from, to);
        }
    }

    private static async Task OtherVerbsAsync(LocalCluster cluster, string firstId, string secondId)
    {
        var first = At(cluster, 1);
        await RunAsync("add-node", At(cluster, 4), first);
        await SeesAsync("check", first, "in 4 primaries", "[OK] All nodes agree");
        await RunAsync("rebalance", first, "--cluster-use-empty-primaries", Atomic);
        await SeesAsync("info", first, "| 4096 slots |", $"[OK] {Keys} keys in 4 primaries.");
        await RunAsync("rebalance", first, "--cluster-weight", $"{firstId}=0.99", "--cluster-threshold", "0.1");
        await RunAsync("add-node", At(cluster, 5), first, "--cluster-replica", "--cluster-primary-id", firstId);
        await Eventually.Equals("the replica's link", "up", () =>
            cluster.FieldAsync(5, "master_link_status", "info"), Deadline);
        var syncs = await Task.WhenAll(
            cluster.FieldAsync(1, "sync_full", "info", "stats"),
            cluster.FieldAsync(1, "sync_partial_ok", "info", "stats"));
        Assert.Contains(syncs, count => count != "0");
        Assert.Contains("5 OK, 0 ERR", await RunAsync("set-timeout", first, "20000"));
        Assert.Equal(5,
            (await RunAsync("call", first, "config", "get", "cluster-node-timeout")).Split("20000").Length - 1);

        using var source = await RedisServer.StartValkeyAsync(cluster: false);
        await RespCall.RunAsync(source.Port, "hset", "imported", "field", "value");
        await RunAsync("import", first, "--cluster-from", $"127.0.0.1:{source.Port}");
        Assert.Equal("OK",
            await cluster.CallAsync(1, "cluster", "setslot", "5000", "migrating", secondId, "timeout", "9000"));
        await Tool.RunLongAsync("valkey-cli", "--cluster", "fix", first, "--cluster-yes");
        await RunAsync("check", first);
        var backups = Directory.CreateDirectory(Path.Combine(cluster.Directory, "backups"));
        await RunAsync("backup", first, backups.FullName);
        var saved = 0;
        foreach (var file in backups.GetFiles("*.rdb"))
        {
            using var restored = await RedisServer.StartAsync(file.FullName);
            saved += int.Parse(await RespCall.RunAsync(restored.Port, "dbsize"), CultureInfo.InvariantCulture);
        }

        Assert.Equal(Keys + 1, saved);
        await RunAsync("del-node", first, await cluster.CallAsync(5, "cluster", "myid"));
        await Eventually.Equals("known nodes", "4", () =>
            cluster.FieldAsync(1, "cluster_known_nodes", "cluster", "info"), Deadline);
    }

    private static async Task<string> RunAsync(string verb, params string[] arguments) =>
        (await Tool.RunLongAsync("valkey-cli", ["--cluster", verb, .. arguments])).Ok().Output;

    private static async Task SeesAsync(string verb, string node, params string[] lines) => await Eventually.See(
        verb, string.Join(" and ", lines), async () =>
            (await Tool.RunAsync("valkey-cli", "--cluster", verb, node)).Output,
        output => lines.All(output.Contains), Deadline);

    /// <summary>Starts every call at the first node, and lets valkey-cli follow the redirects.</summary>
    private static async Task<List<string>> ScanAsync(LocalCluster cluster)
    {
        var (keys, cursor) = (new List<string>(), "0");
        do
        {
            var reply = await Tool.RunAsync("valkey-cli", "-c", "-p", $"{cluster.Resp(1)}", "clusterscan", cursor,
                "count", "100");
            var lines = reply.Ok().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.Matches(@"^0$|-\{\w+\}-", cursor = lines[0]);
            keys.AddRange(lines[1..]);
        }
        while (cursor != "0");
        return keys;
    }
}
