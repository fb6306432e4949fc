using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>A standalone cluster looks like one server, and so keeps that server's settings.</summary>
public sealed class SharedSettingsTests
{
    [Fact]
    public async Task Settings_hold_for_later_members_and_after_a_failover_unless_they_are_local()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 1, "--appendfsync", "always");
        await StartAsync(nodes[0]);
        await SetAsync(nodes[0], "timeout", "300");
        await StartAsync(nodes[1], nodes[2]);
        var shard = (await nodes.ShardsAsync(1))[0];
        await SetAsync(shard[1], "maxmemory", "100mb", "lua-time-limit", "7", "save", "");
        await SetAsync(shard[1], "replication-mode", "quorum", "maxmemory-policy", "allkeys-lru");

        shard[0].Dispose();

        await Eventually.Equals(
            "the settings", "busy-reply-threshold 7 maxmemory 104857600 maxmemory-policy allkeys-lru save  timeout 300",
            () => shard[1].CallAsync(
                "CONFIG", "GET", "busy-reply-threshold", "maxmemory", "maxmemory-policy", "save", "timeout"),
            Deadline);
        Assert.Equal("replication-ack durable", await shard[1].CallAsync("CONFIG", "GET", "replication-ack"));
        await StartAsync(shard[0]);
        await AwaitFindingAsync(shard[1], "all is well");

        Assert.Equal("OK", await RespCall.LocalAsync(shard[0].Port, "CONFIG", "SET", "timeout", "200"));
        Assert.Equal("OK", await RespCall.LocalAsync(shard[0].Port, "CONFIG", "REWRITE"));
        await shard[0].StopAsync();
        await StartAsync(shard[0]);
        Assert.Contains($"'200' on {shard[0].Address}", (await AwaitFindingAsync(shard[1], "settings-differ")).Output);

        await SetAsync(shard[1], "timeout", "300");
        await AwaitFindingAsync(shard[1], "all is well");
    }

    private static Task SetAsync(SeededNode node, params string[] pairs) =>
        Eventually.Equals("CONFIG SET", "OK", () => node.CallAsync(["CONFIG", "SET", .. pairs]), Deadline);
}
