using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNode;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>The <c>trefoil cluster</c> verbs on managed clusters.</summary>
[Interop]
public sealed class ManageTests
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 12).Select(i => $"n{i}")];

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_manual_cluster_becomes_managed_by_one_command_and_a_dry_run_changes_nothing()
    {
        await using var cluster = await LocalCluster.UpAsync(3, "--set", "assertions=false", "--set", "timeseries=false");
        foreach (var name in Names)
        {
            Assert.Equal("OK", await cluster.CallAsync(1, "-c", "SET", name, name));
        }

        var plan = (await ClusterAsync(cluster.Resp(1), "manage", "--dry-run", "-o", "json")).Ok();
        var shard = Assert.Single(JsonElement.Parse(plan.Output).GetProperty("shards").EnumerateArray());
        Assert.Equal((16384, 2), (shard.GetProperty("slots").GetInt32(), shard.GetProperty("replicas").GetArrayLength()));
        Assert.Equal("placement\nmanual", await cluster.CallAsync(1, "CONFIG", "GET", "placement"));

        Assert.EndsWith("done: the cluster is managed\n", (await ClusterAsync(cluster.Resp(1), "manage")).Ok().Output);

        var status = JsonDocument.Parse((await ClusterAsync(cluster.Resp(1), "status", "-o", "json")).Ok().Output);
        shard = Assert.Single(status.RootElement.GetProperty("shards").EnumerateArray());
        Assert.Equal((16384, 2), (shard.GetProperty("slots").GetInt32(), shard.GetProperty("replicas").GetArrayLength()));
        await Eventually.See("check", "no finding", () => ClusterAsync(cluster.Resp(1), "check"),
            check => check.Output.EndsWith("all is well.\n", StringComparison.Ordinal), Deadline);
        var refused = await ClusterAsync(cluster.Resp(1), "rebalance");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("CONFIG SET placement manual", refused.Error);

        var primary = cluster.Indexes.Single(i => shard.GetProperty("address").GetString() == $"127.0.0.1:{cluster.Resp(i)}");
        await cluster.KillAsync(primary);
        foreach (var name in Names)
        {
            await Eventually.Equals(name, name, () => cluster.CallAsync((primary % 3) + 1, "-c", "GET", name), Deadline);
        }
    }

    /// <summary>With one copy of claims and points, only the drain can save those of the leaving node.</summary>
    [Fact]
    public async Task A_drained_primary_leaves_all_three_models_behind()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertion-replicas", "1", "--timeseries-replicas", "1");
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (leaving, staying, address) = (shard[0], shard[1], $"127.0.0.1:{shard[0].Port}");
        (await leaving.InfluxAsync("CREATE DATABASE d")).Ok();
        await Eventually.See("balancing", "ranges of both kinds on the primary", leaving.TopologyAsync, topology =>
            topology.Nodes.Single(node => node.Endpoints.RespPort == leaving.Port).Id is var id
            && topology.Ranges.Ranges.Count(range => range.IsOwnedBy(id)) > 3
            && topology.TimeSeries.Ranges.Count(range => range.IsOwnedBy(id)) > 3, Deadline);
        foreach (var name in Names)
        {
            Assert.Equal("OK", await leaving.RedisAsync("SET", name, name));
            Assert.Equal("201", await leaving.ClaimAsync($"c/{name}"));
            Assert.Equal("204", await StatusAsync($"{leaving.Influx}/write?db=d", "-d", $"m,name={name} v=1"));
        }

        Assert.Contains("First `trefoil cluster drain", (await ClusterAsync(shard[2].Port, "remove", $"127.0.0.1:{staying.Port}")).Error);
        Assert.Contains("--to does not apply", (await ClusterAsync(staying.Port, "drain", address, "--to", "x")).Error);
        (await ClusterAsync(staying.Port, "drain", address)).Ok();
        (await ClusterAsync(staying.Port, "remove", address)).Ok();
        leaving.Destroy();

        Assert.Equal(Names, await Task.WhenAll(Names.Select(name => staying.RedisAsync("GET", name))));
        var claims = (await CurlAsync($"{staying.Api}/v1/query?prefix=c/")).Output;
        Assert.Equal(Names.Length, JsonElement.Parse(claims).GetProperty("answers").GetArrayLength());
        Assert.EndsWith($",{Names.Length}\n", (await staying.InfluxAsync("SELECT count(v) FROM m")).Output);
        Assert.Contains("two-nodes", (await ClusterAsync(staying.Port, "check")).Ok().Output);
    }

    private static Task<ToolResult> ClusterAsync(int port, params string[] arguments) =>
        Tool.TrefoilAsync(["cluster", .. arguments, "--node", $"127.0.0.1:{port}"]);
}
