using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

public sealed class PasswordTests
{
    private const string Password = "pass word 4711";

    private static readonly string[] Flags =
        ["--requirepass", Password, "--log-level", "debug", "--assertions", "false", "--timeseries", "false"];

    [Fact]
    public async Task A_cluster_started_with_a_password_forms_fails_over_and_never_logs_it()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, Flags);
        await StartAsync(nodes.All);
        await using var client = ClientOf(nodes.All);

        foreach (var node in nodes.All)
        {
            Assert.StartsWith("NOAUTH", await RespCall.RunAsync(node.Port, "GET", "a"));
        }

        await Eventually.Equals("SET", "OK", async () => (await client.SendAsync("SET", "a", "1")).Text!, Deadline);
        await Eventually.See("check", "no finding", () => Tool.RunAsync(
            "env", $"REDISCLI_AUTH={Password}", Tool.Trefoil, "cluster", "check", "--node", nodes[0].Address),
            check => check.ExitCode == 0, Deadline);
        var roles = await Task.WhenAll(nodes.All.Select(node => CallAsync(client, node, "ROLE")));
        nodes[Array.FindIndex(roles, role => role.Items![0].Text == "master")].Dispose();

        await Eventually.Equals("GET", "1", async () => (await client.SendAsync("GET", "a")).Text ?? "", Deadline);
        Assert.All(nodes.All, node => Assert.DoesNotContain(Password, node.Log));
    }

    /// <summary>Only its peers know the new address of the running node, and they ask for the password.</summary>
    [Fact]
    public async Task An_old_copy_of_a_node_that_has_moved_is_refused()
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3, Flags);
        var (old, moved) = (nodes[0], nodes[3]);
        await StartAsync(nodes.All.Take(3));
        await old.StopAsync();
        (await Tool.RunAsync("bash", "-c", "mkdir -p \"$1\" && cp -R \"$0\"/. \"$1\"", old.Data, moved.Data)).Ok();
        await StartAsync(moved);
        await using var client = ClientOf([nodes[1]]);
        await Eventually.See("CLUSTER NODES", "the new address", () => CallAsync(client, nodes[1], "CLUSTER", "NODES"),
            reply => reply.Text!.Contains(moved.Address, StringComparison.Ordinal), Deadline);

        old.Start();

        await old.LogsAsync($"is already running at {moved.Address}");
        Assert.DoesNotContain("action=\"trefoil.topology\"", nodes[1].Log);
    }

    private static ClusterClient ClientOf(IEnumerable<SeededNode> nodes) =>
        new([.. nodes.Select(AddressOf)], new ClusterClientOptions { Password = () => Password }, TimeProvider.System);

    private static HostPort AddressOf(SeededNode node) => new("127.0.0.1", node.Port);

    private static Task<RespReply> CallAsync(ClusterClient client, SeededNode node, params string[] command) =>
        client.SendToAsync(AddressOf(node), new RespCommand(command), TestContext.Current.CancellationToken);
}
