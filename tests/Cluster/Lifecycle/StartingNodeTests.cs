using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>What a node tells clients and orchestrators before it has caught up with its cluster.</summary>
[Interop]
public sealed class StartingNodeTests
{
    [Fact]
    public async Task A_node_that_has_not_joined_asks_users_that_it_cannot_know_to_retry()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--requirepass", "right");
        var node = nodes[0];
        node.Start();
        await node.LogsAsync("time series: ");
        Task<string> WriteAsync(string login) =>
            SeededNode.StatusAsync($"{node.Influx}/write?db=d", "-u", login, "-d", "m v=1");

        Assert.Equal("503", await WriteAsync("telegraf:secret"));
        Assert.Equal("503", await SeededNode.StatusAsync($"{node.Api}/v1/query", "-H", "Authorization: Bearer tfl_x"));
        Assert.StartsWith("LOADING", await RespCall.LocalAsync(node.Port, "AUTH", "telegraf", "secret"));
        Assert.Equal("401", await WriteAsync("default:wrong"));
    }

    [Fact]
    public async Task A_restarted_replica_is_unready_until_it_has_every_key()
    {
        using var nodes = new SeededNodes(
            "start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false", "--repl-backlog-size", "16384",
            "--busy-reply-threshold", "1", "--appendonly", "false", "--replication-ack", "received");
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (primary, replica) = (shard[0], shard[2]);
        await replica.StopAsync();
        await using var writer = await primary.ConnectAsync();
        foreach (var key in Enumerable.Range(0, 30))
        {
            Assert.Equal("OK", (await writer.SendAsync("SET", $"{key}", new string('v', 100_000))).Text);
        }

        // Without a WAL the replica needs a snapshot, which waits for the script's slot.
        await using var operating = await primary.ConnectLocalAsync();
        var script = writer.SendAsync("EVAL", "redis.call('strlen', KEYS[1]) while true do end", "1", "0");
        await StartAsync(replica);
        await using var local = await replica.ConnectLocalAsync();
        Assert.Contains("catching up", (await SeededNode.CurlAsync($"{replica.Api}/readyz")).Output);

        Assert.Equal("OK", (await operating.SendAsync("SCRIPT", "KILL")).Text);
        await script;
        await Eventually.Equals("/readyz", "200", () => SeededNode.StatusAsync($"{replica.Api}/readyz"), Deadline);
        Assert.Contains("keys=30,", (await local.SendAsync("INFO", "keyspace")).Text);
    }
}
