using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Machines;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Shards;

/// <summary>What an operator does with nodes that hold several shards.</summary>
public sealed class OperatingTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 300).Select(i => $"key:{i}")];

    [Fact]
    public async Task A_standalone_cluster_is_converted_and_all_tools_show_its_machines()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        nodes.All.ForEach(node => node.MemberPorts = [Ports.Take(), Ports.Take()]);
        await StartAsync(nodes.All);
        await nodes.ShardsAsync(1);
        Assert.Equal("OK", await nodes[0].CallAsync(["MSET", .. Keys.SelectMany(key => (string[])[key, key])]));
        Assert.Equal("OK", await RespCall.LocalAsync(nodes[1].Port, "CONFIG", "SET", "lfu-log-factor", "77"));
        Assert.Contains("manage --shards", await RespCall.LocalAsync(nodes[0].Port, "CONFIG", "SET", "shards", "3"));
        Assert.Contains("from 1 to 4096", (await ClusterAsync(nodes, "manage", "--shards", "0")).Error);

        var plan = (await ClusterAsync(nodes, "manage", "--shards", "auto", "--dry-run")).Ok().Output;
        Assert.Matches(@"(?s)^This ends standalone.*\+ 10000.*afterwards:.* 546\d .* 546\d .* 546\d .*dry run", plan);
        Assert.Equal(3, (await nodes[0].TopologyAsync()).Nodes.Count);
        await ConvertPastABusyPortAsync(nodes);

        await nodes.AwaitEvenAsync();
        Assert.EndsWith("77", await RespCall.LocalAsync(nodes[1].MemberPorts[1], "CONFIG", "GET", "lfu-log-factor"));
        using var gateway = await GatewayProcess.StartAsync([nodes[2].MemberPorts[0]]);
        Assert.Equal(string.Join('\n', Keys), await RespCall.RunAsync(gateway.Port, ["MGET", .. Keys]));
        await SeeMachinesAsync(nodes);
        var hosted = await RespCall.LocalAsync(nodes[1].MemberPorts[0], "CLUSTER", "MYID");
        Assert.StartsWith("ERR", await RespCall.LocalAsync(nodes[0].Port, "CLUSTER", "FORGET", hosted));
        Assert.StartsWith("ERR", await RespCall.LocalAsync(nodes[1].MemberPorts[0], "CLUSTER", "RESET"));
        Assert.StartsWith("ERR", await RespCall.LocalAsync(nodes[1].Port, "CLUSTER", "RESET"));
        Assert.Contains("First `trefoil cluster drain", (await ClusterAsync(nodes, "remove", hosted)).Error);
    }

    [Fact]
    public async Task Settings_and_maxmemory_are_those_of_the_process()
    {
        const long limit = 12 << 20;
        using var nodes = new SeededNodes(
            "start", 1, seeds: 0, "--shards", "3", "--assertions", "false", "--timeseries", "false",
            "--replication-ack", "received");
        var node = nodes[0];
        int[] ports = [node.Port, .. node.MemberPorts];
        await StartAsync(node);
        (await ClusterAsync(nodes, "manage", "--shards", "3")).Ok();
        Assert.EndsWith("\n64", await RespCall.LocalAsync(node.Port, "CONFIG", "GET", "timeseries-shards"));
        Assert.Equal("OK", await RespCall.LocalAsync(
            ports[2], "CONFIG", "SET", "maxmemory", $"{limit}", "maxmemory-policy", "allkeys-lru"));
        Assert.Equal("OK", await RespCall.LocalAsync(ports[1], "CONFIG", "REWRITE"));
        await node.StopAsync();
        await StartAsync(node);

        foreach (var key in Keys)
        {
            await Eventually.Equals(
                "a write", "100001", () => node.CallAsync("SETRANGE", key, "100000", "x"), Deadline);
        }

        var metrics = (await NodeCalls.GetAsync($"{node.Api}/metrics")).Body;
        Assert.Equal(limit, Metric(metrics, "trefoil_keys_max_memory_bytes"));
        Assert.InRange(Metric(metrics, "trefoil_keys_memory_bytes"), limit * 0.8, limit + (3 * 200_000));

        // A key that is evicted during a scrape is in both numbers.
        await Eventually.See(
            "the metrics", "each key once", () => NodeCalls.GetAsync($"{node.Api}/metrics"),
            all => Metric(all.Body, "trefoil_keys") + Metric(all.Body, "trefoil_keys_evicted_total") == Keys.Length,
            Deadline);
        Assert.Equal("OK", await RespCall.LocalAsync(ports[0], "CONFIG", "SET", "requirepass", "secret"));
        Assert.All(
            await Task.WhenAll(ports.Select(port => RespCall.LocalAsync(port, "DBSIZE"))),
            reply => Assert.StartsWith("NOAUTH", reply));
    }

    [Theory]
    [InlineData("--shards 0", "shards must be auto, or a number from 1 to 4096")]
    [InlineData("--feature-level 4", "feature_level must be")]
    [InlineData("--shards auto --placement manual", "shards needs placement = auto")]
    [InlineData("--member-ports 1,1", "member_ports must be different ports")]
    public async Task Wrong_settings_are_refused(string flags, string error)
    {
        var result = await Tool.TrefoilAsync(["start", .. flags.Split(' ')]);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(error, result.Error + result.Output);
    }

    [Fact]
    public async Task A_node_without_a_free_port_for_each_shard_does_not_start()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, Layout.KeysOnly);
        var node = nodes[0];
        using var busy = new TcpListener(IPAddress.Loopback, node.MemberPorts[1]);
        busy.Start();

        node.Start();

        await node.LogsAsync($"port {node.MemberPorts[1]} (member_ports) on 127.0.0.1 cannot be used");
        await Eventually.See("the process", "its end", () => Task.FromResult(node.HasExited), isSo => isSo, Deadline);
    }

    /// <summary>A running node says which port it lacks, and takes it once it is free.</summary>
    private static async Task ConvertPastABusyPortAsync(SeededNodes nodes)
    {
        using var busy = new TcpListener(IPAddress.Loopback, nodes[2].MemberPorts[1]);
        busy.Start();
        Assert.Contains("which is taken", (await ClusterAsync(nodes, "manage", "--shards", "auto")).Error);
        Assert.Equal("OK", await nodes[0].CallAsync("CONFIG", "SET", "sharded", "yes"));
        Assert.Equal("OK", await nodes[0].CallAsync("CONFIG", "SET", "shards", "auto"));
        await nodes[2].LogsAsync($"a key member cannot start: port {nodes[2].MemberPorts[1]}");
        await Eventually.See("check", "a warning", nodes[0].PollCheckAsync,
            check => check.Output.Contains($"members-missing: {nodes[2].Address}", StringComparison.Ordinal), Deadline);
        (await busy.AcceptSocketAsync()).Dispose(); // The probe of the refused command.

        // The next command finds the port open too, and then finds the node's own member there.
        var managing = ClusterAsync(nodes, "manage", "--shards", "auto");
        (await busy.AcceptSocketAsync().WaitAsync(Deadline)).Dispose();
        busy.Stop();
        Assert.EndsWith("the cluster is managed\n", (await managing).Ok().Output);
    }

    private static async Task SeeMachinesAsync(SeededNodes nodes)
    {
        Assert.Matches(
            @"^cluster ok: 3 nodes, 3 primaries, 6 replicas.*\n.*\n\nNODE .*\n"
            + @"(\S+ +ok +- +546\d +33.3 % +1 +2 +300 .*\n){3}",
            (await ClusterAsync(nodes, "status")).Output);
        var status = JsonElement.Parse((await ClusterAsync(nodes, "status", "-o", "json")).Output);
        Assert.Equal(nodes.All.Select(node => node.Address).Order(), Texts(status.GetProperty("machines"), "address"));

        var overview = JsonElement.Parse((await Eventually.See(
            "the overview", "safe", () => NodeCalls.GetAsync($"{nodes[1].Api}/v1/overview"),
            answer => answer.Body.Contains("All data has 3 copies.", StringComparison.Ordinal), Deadline)).Body);
        Assert.Equal(nodes.All.Select(node => node.Address).Order(), Texts(overview.GetProperty("nodes"), "address"));
        Assert.All(overview.GetProperty("nodes").EnumerateArray(), row =>
            Assert.Equal(["primary", "replica", "replica"], Texts(row.GetProperty("members"), "keyRole")));

        var metrics = (await NodeCalls.GetAsync($"{nodes[2].Api}/metrics")).Body;
        Assert.Equal((300, 3), (Metric(metrics, "trefoil_keys"), Metric(metrics, "trefoil_members{state=\"alive\"}")));
        Assert.InRange(Metric(metrics, "trefoil_slots_owned"), 5461, 5462);
        await Task.WhenAll(nodes.All.Select(node => Health.AwaitReadinessAsync(node, 200)));

        static IEnumerable<string?> Texts(JsonElement rows, string name) =>
            rows.EnumerateArray().Select(row => row.GetProperty(name).GetString()).Order();
    }

    private static double Metric(string metrics, string name) => double.Parse(
        Regex.Match(metrics, $"\n{Regex.Escape(name)} (.+)\n").Groups[1].Value, CultureInfo.InvariantCulture);

    private static Task<ToolResult> ClusterAsync(SeededNodes nodes, params string[] arguments) =>
        Tool.QuickVerbAsync(["cluster", .. arguments, "--node", nodes[0].Address]);
}
