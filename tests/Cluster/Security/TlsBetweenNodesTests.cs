using System.Text.Json;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Security;

/// <summary>The connections that nodes make to each other's client ports.</summary>
[Interop]
public sealed class TlsBetweenNodesTests : IDisposable
{
    private const string Password = "pass-4711";

    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-certs-").FullName;

    private string CaFile => Path.Combine(_root, "ca.crt");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Keys_migrate_and_claims_are_forwarded_over_tls_with_the_callers_token()
    {
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--dir", _root)).Ok();
        using var nodes = new SeededNodes(
            "serve", 2, seeds: 2, "--requirepass", Password, "--certs-dir", Path.Combine(_root, "127.0.0.1"),
            "--assertion-replicas", "1", "--timeseries", "false");
        var (from, to, gateway) = (nodes[0], nodes[1], Ports.Take());
        to.Flags = ["--gateway", "--gateway-port", $"{gateway}"];
        await StartAsync(nodes.All);

        await SeeAsync(from, "cluster_known_nodes:2", "CLUSTER", "INFO");
        await SeeAsync(from, "OK", "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        await SeeAsync(from, "OK", "SET", "a", "1");
        var (source, target) = (await RedisAsync(from, "CLUSTER", "MYID"), await RedisAsync(to, "CLUSTER", "MYID"));
        await SeeAsync(to, "OK", "CLUSTER", "SETSLOT", "15495", "IMPORTING", source);
        await SeeAsync(from, "OK", "CLUSTER", "SETSLOT", "15495", "MIGRATING", target);
        await SeeAsync(from, "OK", "MIGRATE", "127.0.0.1", $"{to.Port}", "a", "0", "30000", "REPLACE", "AUTH", Password);
        await SeeAsync(to, "OK", "CLUSTER", "SETSLOT", "15495", "NODE", target);
        await Eventually.Equals("GET", "1", () => RedisAsync(to, "GET", "a"), Deadline);

        (await CliAsync(Password, "user", "add", "ann", "--role", "writer", "--node", from.Address)).Ok();
        var created = await CliAsync(Password, "user", "token", "add", "ann", "t", "--node", from.Address, "-o", "json");
        var token = JsonElement.Parse(created.Ok().Output).GetProperty("token").GetString()!;
        await Eventually.See("a claim", "stored", () => SeededNode.CurlAsync(
            "--cacert", CaFile, "--oauth2-bearer", token, $"https://127.0.0.1:{gateway}/v1/assertions",
            "-d", """{"subject":"sky","predicate":"is","object":{"Text":"blue"},"confidence":0.9}"""),
            result => result.Output.Contains("\"created\"", StringComparison.Ordinal), Deadline);

        // The claim has one copy, so one of the nodes forwards.
        foreach (var node in nodes.All)
        {
            await Eventually.See(
                "a query", "blue", () => CliAsync(token, "assert", "query", "--subject", "sky", "--url", node.Api),
                result => result.Output.Contains("blue", StringComparison.Ordinal), Deadline);
        }
    }

    private Task<ToolResult> CliAsync(string password, params string[] arguments) =>
        Tool.RunAsync("env", [$"TREFOILCLI_AUTH={password}", Tool.Trefoil, .. arguments, "--cacert", CaFile]);

    private async Task<string> RedisAsync(SeededNode node, params string[] command) => (await Tool.RedisCliAsync(
        node.Port, ["--tls", "--cacert", CaFile, "--no-auth-warning", "-a", Password, .. command])).Output.Trim();

    private Task<string> SeeAsync(SeededNode node, string expected, params string[] command) => Eventually.See(
        string.Join(' ', command), expected, () => RedisAsync(node, command),
        reply => reply.Split('\n').Any(line => line.Trim() == expected), Deadline);
}
