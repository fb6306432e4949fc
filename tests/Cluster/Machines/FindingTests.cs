using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>What only a node knows of itself reaches the check and the dashboard, as a warning.</summary>
[Interop]
public sealed class FindingTests
{
    [Fact]
    public async Task A_failing_query_a_late_archive_and_an_unready_node_are_not_well()
    {
        using var nodes = OfSize(3);
        nodes[2].Flags = ["--shutdown-delay-ms", "15000"];
        var ledger = await FoundAsync(nodes, nodes.All);

        await PostAsync($"{nodes[0].Influx}/query?db=d&q=" + Uri.EscapeDataString(
            "CREATE RETENTION POLICY p ON d DURATION INF REPLICATION 3; CREATE CONTINUOUS QUERY q ON d BEGIN "
            + "SELECT count(v) INTO n FROM p.m GROUP BY time(1s) END; DROP RETENTION POLICY p ON d"), "");
        await AwaitWarningAsync(nodes[0], "continuous-query-failing");
        await nodes[0].QueryAsync("DROP CONTINUOUS QUERY q ON d");

        Assert.Equal("OK", await nodes[0].CallAsync("CONFIG", "SET", "replication-mode", "asynchronous"));
        await AwaitWarningAsync(nodes[1], "single-copy");
        Assert.Equal("OK", await nodes[0].CallAsync("CONFIG", "SET", "replication-mode", "quorum"));

        await ReportArchiveAsync(nodes[0], age: TimeSpan.FromHours(1));
        await AwaitWarningAsync(nodes[1], "archive-behind");
        await ReportArchiveAsync(nodes[0], age: TimeSpan.Zero);
        await AwaitWellAsync(nodes, ledger);

        await nodes[2].TerminateAsync();
        await AwaitWarningAsync(nodes[0], "node-unready");
    }

    [Theory]
    [InlineData("false", "quorum")]
    [InlineData("true", "asynchronous")]
    public async Task A_node_that_does_not_confirm_reads_is_found(string confirms, string mode)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes[0].Flags = [.. nodes[0].Flags, "--confirm-reads", confirms];

        await SeededNodes.StartAsync(nodes.All);
        Assert.Equal("OK", await nodes[0].CallAsync("CONFIG", "SET", "replication-mode", mode));

        await AwaitWarningAsync(nodes[1], "reads-unconfirmed");
    }

    [Fact]
    public async Task A_certificate_near_its_end_is_logged_and_found_but_only_after_a_login()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--requirepass", "secret", "--tls-mode", "accept");
        var (node, certs) = (nodes[0], Path.Combine(nodes.Directory, "certs"));
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--days", "1", "--dir", certs)).Ok();
        node.Flags = ["--certs-dir", Path.Combine(certs, "127.0.0.1")];

        await StartAsync(node);

        await node.LogsAsync("certificate ends");
        var check = await Tool.RunAsync(
            "env", "TREFOILCLI_AUTH=secret", Tool.Trefoil, "cluster", "check", "--node", node.Address,
            "--certs-dir", certs);
        Assert.Contains("certificate-ending", check.Output);
        var anonymous = await node.CallAsync("TREFOIL.PEER");
        Assert.Equal((true, false), (anonymous.Contains("cluster-id"), anonymous.Contains("certificate")));
    }

    private static async Task AwaitWarningAsync(SeededNode node, string code)
    {
        (await AwaitFindingAsync(node, code)).Ok();
        await Eventually.See("the overview", code, () => GetAsync($"{node.Api}/v1/overview"),
            answer => answer.Body.Contains(code) && answer.Body.Contains("\"degraded\""), Deadline);
    }

    /// <summary>As the archiver reports the newest time that can be restored.</summary>
    private static async Task ReportArchiveAsync(SeededNode node, TimeSpan age)
    {
        var through = BitConverter.GetBytes((TimeProvider.System.GetUtcNow() - age).ToUnixTimeMilliseconds());
        using var http = new HttpClient();
        using var report = new ByteArrayContent([1, .. new byte[8], .. through, .. new byte[8]]);
        (await http.PostAsync($"{node.Api}/v1/backup/cluster/report", report)).EnsureSuccessStatusCode();
    }
}
