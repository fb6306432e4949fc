using System.Text.Json;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;
using static Trefoil.Cluster.Observability.Scrape;

namespace Trefoil.Cluster.Observability;

/// <summary>The values of the metrics while a cluster of three meets trouble.</summary>
public sealed class ClusterMetricsTests
{
    private static readonly string[] Models = ["keys", "assertions", "timeseries"];

    private int _writes;

    [Fact]
    public async Task One_scrape_shows_load_a_paused_replica_and_lost_nodes()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--swim-profile", "local");
        await StartAsync(nodes.All);
        await nodes.ShardsAsync(1);
        await Task.WhenAll(nodes.All.Select(HealthyAsync));
        await Eventually.See(
            "CREATE DATABASE", "200", () => NodeCalls.PostAsync($"{nodes[0].Influx}/query?q=CREATE+DATABASE+d", ""),
            answer => answer.Status == 200 && !answer.Body.Contains("error"), Deadline);
        await LoadAsync(nodes);

        var shard = (await nodes.ShardsAsync(1))[0];
        await PauseAsync(shard[..2], shard[2]);
        await Task.WhenAll(nodes.All.Select(HealthyAsync));
        await SampledAsync(nodes[0]);

        shard = (await nodes.ShardsAsync(1))[0];
        shard[2].Dispose();
        await ShowsAsync(shard[0], "members{state=dead} 1", $"peer_up{{peer={shard[2].Address}}} 0");
        await WriteAsync(shard[0]);
        await LagsAsync(shard[..2], shard[2], "a lag behind writes that were never sent", lag => lag > 0);

        shard[1].Dispose();
        await ShowsAsync(
            shard[0], "members{state=alive} 1", "members{state=dead} 2", "node_ready 0", "raft_has_leader 0",
            "unavailable_ranges{model=keys} 1", "slots{state=unavailable} 16384", "slots{state=ok} 0");
    }

    [Fact]
    [Interop]
    public async Task Promtool_accepts_the_metrics_of_a_node()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--zone", "a \"b\" \\c");
        await StartAsync(nodes.All);
        await NodeCalls.GetAsync($"{nodes[0].Influx}/ping");
        await OfAsync(nodes[0].Api);

        var text = (await OfAsync(nodes[0].Api)).Text;

        Assert.Contains("zone=\"a \\\"b\\\" \\\\c\"} 1", text);
        (await Tool.RunWithInputAsync(text, "promtool", "check", "metrics")).Ok();
    }

    private static Task HealthyAsync(SeededNode node) => ShowsAsync(node,
    [
        "node_ready 1", "members{state=alive} 3", "members{state=dead} 0", "raft_voters 3", "raft_has_leader 1",
        "slots{state=ok} 16384", "ranges{model=keys} 1", "ranges{model=assertions} 16", "ranges{model=timeseries} 16",
        .. Models.SelectMany(model => (string[])
            [$"under_replicated_ranges{{model={model}}} 0", $"unavailable_ranges{{model={model}}} 0"]),
    ]);

    /// <summary>The samples of the overview have seen the load on each model, and the lag.</summary>
    private static Task<string> SampledAsync(SeededNode node) => Eventually.See(
        "the samples", "load and lag", async () => (await NodeCalls.GetAsync($"{node.Api}/v1/overview?since=0")).Body, body =>
        {
            var samples = JsonElement.Parse(body).GetProperty("nodes").EnumerateArray()
                .SelectMany(each => each.GetProperty("samples").EnumerateArray()).ToList();
            return samples.Exists(sample => sample.GetProperty("lagSeconds").GetDouble() > 0)
                && Models.All(model => samples.Select(sample => sample.GetProperty(model)).Any(load =>
                    load.GetProperty("perSecond").GetDouble() > 0 && load.GetProperty("p99Seconds").GetDouble() > 0));
        }, Deadline);

    /// <summary>Waits for the lag of each model. The largest counts, since any node may become the primary.</summary>
    private static async Task LagsAsync(List<SeededNode> nodes, SeededNode peer, string expected, Func<double, bool> isWanted)
    {
        foreach (var model in Models)
        {
            var series = $"replication_lag_seconds{{peer={peer.Address},model={model}}}";
            await Eventually.See(
                series, expected,
                async () => (await Task.WhenAll(nodes.Select(node => OfAsync(node.Api)))).Max(scrape => scrape[series]),
                isWanted, Deadline);
        }
    }

    private async Task LoadAsync(SeededNodes nodes)
    {
        var node = nodes[0];
        await WriteAsync(node);
        await RespCall.LocalAsync(node.Port, "NO-SUCH-COMMAND");
        await NodeCalls.GetAsync($"{node.Api}/v1/query?subject=s1");
        await NodeCalls.GetAsync($"{node.Influx}/query?q=SHOW+DATABASES");
        await ShowsAsync(node, "keys 1", "query_duration_seconds_count{model=assertions} 1");
        foreach (var series in (string[])
        [
            .. Models.Append("raft").Select(log => $"wal_fsync_duration_seconds_count{{log={log}}}"),
            "write_duration_seconds_count{model=assertions}", "write_duration_seconds_count{model=timeseries}",
            "query_duration_seconds_count{model=timeseries}", "timeseries_points_written_total", "command_errors_total",
            "assertions_claims", "process_resident_memory_bytes", "process_cpu_seconds_total", "process_open_fds",
            "disk_free_bytes",
        ])
        {
            await Eventually.See(series, "above 0", async () => (await OfAsync(node.Api))[series], n => n > 0, Deadline);
        }

        var all = await Task.WhenAll(nodes.All.Select(each => OfAsync(each.Api)));
        Assert.True(all.Sum(scrape => scrape["commands_total{command=set}"]) >= 1);
        Assert.All(all, scrape =>
            Assert.Equal(scrape["commands_total{command=set}"], scrape["command_duration_seconds_count"]));
        Assert.All(all[1..], scrape => Assert.Equal(0, scrape["write_duration_seconds_count{model=assertions}"]));
        Assert.DoesNotContain("no-such", all[0].Text, StringComparison.OrdinalIgnoreCase);
        await Task.WhenAll(nodes.All.Select(peer => LagsAsync([.. nodes.All.Except([peer])], peer, "0", lag => lag == 0)));
        await Eventually.See("the wait for replicas", "above 0", async () =>
        {
            await RespCall.RunAsync(node.Port, "-c", "SET", "k1", "v");
            var scrapes = await Task.WhenAll(nodes.All.Select(each => OfAsync(each.Api)));
            return scrapes.Sum(scrape => scrape["write_duration_seconds_sum{model=keys}"]);
        }, seconds => seconds > 0, Deadline);
    }

    private async Task PauseAsync(List<SeededNode> others, SeededNode paused)
    {
        await paused.SignalAsync("-STOP");
        await WriteAsync(others[0]);
        await ShowsAsync(
            others[0], "members{state=dead} 1", "under_replicated_ranges{model=keys} 1",
            "under_replicated_ranges{model=assertions} 16", "under_replicated_ranges{model=timeseries} 16");
        await Eventually.See(
            "the replica set", "2 members", async () => (await others[0].TopologyAsync()).Shards.Max(s => s.ReplicaSet.Count),
            count => count == 2, Deadline);
        await LagsAsync(others, paused, "3 s without further writes", lag => lag > 3);

        await paused.SignalAsync("-CONT");

        await LagsAsync(others, paused, "0", lag => lag == 0);
        await ShowsAsync(paused, $"keys {_writes}");
        Assert.InRange((await OfAsync(paused.Api))["assertions_claims"], _writes, double.MaxValue);
    }

    /// <summary>Writes one key, one claim and one point. A retry may store the claim twice.</summary>
    private async Task WriteAsync(SeededNode node)
    {
        var n = ++_writes;
        var claim = $$"""{"subject":"s{{n}}","predicate":"is","object":{"Text":"here"},"confidence":0.9}""";
        await Task.WhenAll(
            Eventually.Equals("SET", "OK", () => RespCall.RunAsync(node.Port, "-c", "SET", $"k{n}", "v"), Deadline),
            PostAsync($"{node.Api}/v1/assertions", claim), PostAsync($"{node.Influx}/write?db=d", $"m v=1 {n}"));

        static Task PostAsync(string url, string body) => Eventually.See(
            url, "success", () => NodeCalls.PostAsync(url, body), answer => answer.Status is >= 200 and < 300, Deadline);
    }
}
