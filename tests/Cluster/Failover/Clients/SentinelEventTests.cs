using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>A frozen primary closes no connection, so only Sentinel's events make node-redis leave it.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class SentinelEventTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Node_redis_leaves_a_frozen_primary_which_is_announced_as_a_replica_that_is_down_until_it_thaws()
    {
        var script = Path.Combine(await Tool.NpmScripts.Value, "node_redis_pulse.js");
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        var sentinels = nodes.All.Zip(StockClients.OpenSentinels(nodes.All)).ToDictionary();
        await SeededNodes.StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (frozen, live) = (sentinels[shard[0]], sentinels[shard[1]]);
        using var events = ChildProcess.Start("redis-cli", "-p", $"{live}", "--csv", "PSUBSCRIBE", "*");
        await events.LogsAsync("psubscribe");

        // It listens to the first sentinel of its list. If that one freezes too, it needs the manual's settings.
        await using var plain = Pulse.Of("node-redis", "node", [script, "default", $"{live}", $"{frozen}"]);
        await using var tuned = Pulse.Of("node-redis, tuned", "node", [script, "tuned", $"{frozen}", $"{live}"]);
        await Task.WhenAll(plain.BeatsAsync(), tuned.BeatsAsync());

        var since = Stopwatch.GetTimestamp();
        await shard[0].SignalAsync("-STOP");
        await Task.WhenAll(plain.BeatsAsync(), tuned.BeatsAsync());
        output.WriteLine($"Pauses: {plain.PauseSince(since)} by default, {tuned.PauseSince(since)} tuned");

        var replica = $"slave 127.0.0.1:{frozen + 1} 127.0.0.1 {frozen + 1} @ mymaster 127.0.0.1 ";
        await events.LogsAsync($"\"+slave\",\"{replica}");
        await events.LogsAsync($"\"+sdown\",\"{replica}");
        await shard[0].SignalAsync("-CONT");
        await events.LogsAsync($"\"-sdown\",\"{replica}");
    }
}
