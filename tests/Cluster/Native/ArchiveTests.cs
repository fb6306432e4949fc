using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Observability;
using Trefoil.Cluster.Security;
using Xunit;

namespace Trefoil.Cluster.Native;

/// <summary>The unpacked archive works without .NET and the checkout.</summary>
[Interop]
public sealed class ArchiveTests : IsolatedArchiveTest
{
    [Fact]
    public async Task A_script_a_csv_file_a_backup_and_the_export_of_metrics_work_over_tls()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 0);
        using var certs = await PeerCerts.CreateAsync();
        await using var collector = new MockCollector();
        await collector.StartAsync();
        foreach (var node in nodes.All)
        {
            node.Program = Isolated;
            node.Flags = ["--certs-dir", certs.Node, "--otlp-endpoint", collector.Url, "--otlp-interval-ms", "200"];
        }

        await SeededNodes.StartAsync(nodes[0]);
        await nodes.SettledAsync();
        File.WriteAllText($"{Folder}/climate.csv", "time;room;t\n2024-02-01T12:00:00Z;\"a;b\";21,5\n");
        await RunAsync(0, "ts", "write", "climate.csv", "--db", "house");
        await RunAsync(0, "kv", "eval", "return redis.call('set', KEYS[1], cjson.encode({6 * 7}))", "1", "k");
        await RunAsync(0, "backup", "create", "--to", "backups");
        nodes[0].Destroy();
        await SeededNodes.StartAsync(nodes[1]);
        await nodes.SettledAsync();
        await RunAsync(1, "backup", "restore", "--from", "backups");

        Assert.Contains("[42]", await RunAsync(1, "kv", "get", "k"), StringComparison.Ordinal);
        Assert.Matches(@"a;b\W+21\.5", await RunAsync(1, "ts", "query", "SELECT * FROM climate", "--db", "house"));
        await Eventually.See(
            "OTLP", "the metric of keys", () => Task.FromResult(collector.Latest("trefoil")),
            export => export?.Metrics.ContainsKey("trefoil_keys") == true, SeededNodes.Deadline);

        async Task<string> RunAsync(int node, params string[] verb) =>
            (await Tool.RunAsync(Isolated, [.. verb, "--node", nodes[node].Address, "--cacert", certs.CaFile])).Ok().Output;
    }

    [Fact]
    public Task Every_mcp_tool_works() => ClaimClients.McpTests.CallEveryToolAsync(Isolated);

    /// <summary>The simulator runs most of the server, so equal traces show that both compilers agree on it.</summary>
    [Fact]
    public async Task A_seed_of_the_simulator_has_the_same_trace_as_with_the_jit_compiler()
    {
        string[] verb = ["sim", "--seed", "1", "--hours", "0.01"];

        var native = await Tool.RunAsync(Isolated, verb);

        // It needs seconds of CPU, so it gets a session of its own, for the reason given at Tool.StartNode.
        var managed = await Tool.RunAsync("setsid", [Path.Combine(AppContext.BaseDirectory, "trefoil"), .. verb]);

        Assert.Equal(HashIn(managed), HashIn(native));

        static string HashIn(ToolResult run) =>
            Assert.Single(System.Text.RegularExpressions.Regex.Matches(run.Ok().Output, "hash [0-9a-f]+")).Value;
    }
}
