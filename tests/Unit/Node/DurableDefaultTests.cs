using Trefoil.Cli;
using Trefoil.Node.Configuration;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class DurableDefaultTests : IDisposable
{
    private readonly EmbeddedNodes _nodes = new();

    [Fact]
    public void Start_and_serve_differ_only_in_placement()
    {
        var (start, serve) = (NodeConfig.StartDefaults, new NodeConfig());

        Assert.Equal(("quorum", "durable"), (serve.ReplicationMode, serve.ReplicationAck));
        Assert.Equal(
            ["placement", "cluster_require_full_coverage"],
            ConfigKeys.All.Where(key => key.Show(start) != key.Show(serve)).Select(key => key.Name));
    }

    [Theory]
    [InlineData("everysec")]
    [InlineData("no")]
    public void Appendfsync_weakens_nothing_and_the_start_says_so(string policy)
    {
        var config = new NodeConfig { AppendFsync = policy };

        Assert.Equal("durable", config.ReplicationAck);
        Assert.StartsWith($"appendfsync = {policy} has no effect", config.DurabilityNote);
        Assert.Null((config with { ReplicationAck = "received" }).DurabilityNote);
        Assert.Null((config with { AppendFsync = "always" }).DurabilityNote);
    }

    [Fact]
    public void Asynchronous_replication_still_syncs_on_the_primary() =>
        Assert.Equal("durable", new NodeConfig { ReplicationMode = "asynchronous" }.ReplicationAck);

    [Theory]
    [InlineData("replication_ack", "received", "writes-unsynced")]
    [InlineData("appendonly", "false", "writes-unsynced")]
    [InlineData("stale_reads", "true", "stale-reads")]
    public async Task The_check_names_a_weaker_setting(string key, string value, string finding)
    {
        var config = ConfigKeys.Find(key)!.Set(_nodes.Config("a") with { Placement = "auto" }, value, out _)!;
        await using var host = await _nodes.StartAsync(config);
        await Eventually.True("it has its slots", () => host.Cluster.Topology.AssignedSlots > 0, EmbeddedNodes.Deadline);

        var check = await ClusterAsync(config, "check", "--wait");

        Assert.Contains(check.Split('\n'), line => line.Contains(finding) && line.Contains(key));
    }

    [Theory]
    [InlineData("durable", "always")]
    [InlineData("received", "no")]
    public async Task A_static_node_syncs_every_write_unless_its_operator_gave_that_up(string ack, string policy)
    {
        var config = _nodes.Config("a") with { ReplicationAck = ack, AppendFsync = "everysec" };
        config = config with { ClusterFile = config.DataDir + ".toml" };
        File.WriteAllText(config.ClusterFile, $"""
            node_id = "one"
            [[nodes]]
            id = "one"
            address = "127.0.0.1:8086"
            shards = [{string.Join(',', Enumerable.Range(0, 16))}]
            """);
        await using var host = await _nodes.StartAsync(config);

        Assert.Equal(ack == "durable" ? "always" : "everysec", await ValueAsync(config, "appendfsync"));
        Assert.Equal("OK", (await EmbeddedNodes.SendAsync(config, "CONFIG SET appendfsync no")).Text);
        Assert.Equal((ack, policy), (await ValueAsync(config, "replication-ack"), await ValueAsync(config, "appendfsync")));
    }

    /// <summary>The first start stores what release 0.5.0's <c>serve</c> stored by default.</summary>
    [Theory]
    [InlineData("nowhere", "durable")]
    [InlineData("in the configuration", "received")]
    [InlineData("before the restart", "received")]
    [InlineData("after the restart", "received")]
    public async Task An_upgrade_replaces_the_weak_defaults_that_nobody_chose(string chosen, string ack)
    {
        var config = _nodes.Config("a") with { FeatureLevel = 5 };
        var former = config with { ReplicationMode = "asynchronous", ReplicationAck = "received" };
        await using (var old = await _nodes.StartAsync(former))
        {
            await Eventually.True(
                "it is founded", () => old.Cluster.Topology.SettingOf("replication_ack") is not null, EmbeddedNodes.Deadline);
            await SetAsync("before the restart", "received");
        }

        await using var host = await _nodes.StartAsync(
            chosen == "in the configuration" ? config with { ReplicationAck = "received" } : config);
        await SetAsync("after the restart", "durable");
        await SetAsync("after the restart", "received");
        Assert.Contains("replication_mode asynchronous -> quorum", await ClusterAsync(config, "upgrade", "--dry-run"));
        Assert.Equal("asynchronous", await ValueAsync(config, "replication-mode"));

        await ClusterAsync(config, "upgrade");

        Assert.Equal(("quorum", ack), (await ValueAsync(config, "replication-mode"), await ValueAsync(config, "replication-ack")));

        async Task SetAsync(string moment, string value)
        {
            if (chosen == moment)
            {
                Assert.Equal("OK", (await EmbeddedNodes.SendAsync(config, $"CONFIG SET replication-ack {value}")).Text);
            }
        }
    }

    public void Dispose() => _nodes.Dispose();

    private static async Task<string?> ValueAsync(NodeConfig node, string name) =>
        (await EmbeddedNodes.SendAsync(node, $"CONFIG GET {name}")).Items![1].Text;

    private static async Task<string> ClusterAsync(NodeConfig node, params string[] verb)
    {
        using var output = new StringWriter();
        var code = await CommandLine.RunAsync(["cluster", .. verb, "--node", $"127.0.0.1:{node.RespPort}"], output, output);
        Assert.True(code == 0, output.ToString());
        return output.ToString();
    }
}
