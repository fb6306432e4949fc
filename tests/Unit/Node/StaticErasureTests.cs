using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Cli;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>The nodes of a static cluster share no claims, but an erasure must reach all of them.</summary>
public sealed class StaticErasureTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-erasure-").FullName;
    private readonly int[] _ports = [Loopback.FreePort(), Loopback.FreePort(), Loopback.FreePort()];

    private string ClusterFile => Path.Combine(_directory, "cluster.toml");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Slow]
    public async Task Erase_succeeds_only_when_no_node_can_have_the_claims()
    {
        var nodes = _ports.Select((port, i) => $"""
            [[nodes]]
            id = "n{i}"
            address = "127.0.0.1:{Loopback.FreePort()}"
            shards = [{i}]
            resp_port = {Loopback.FreePort()}
            rpc_port = {Loopback.FreePort()}
            api_port = {port}

            """);
        await File.WriteAllTextAsync(
            ClusterFile, "shard_count = 3\nreplication_factor = 1\n" + string.Concat(nodes),
            TestContext.Current.CancellationToken);
        await using var first = await StartAsync(0, keepsClaims: true);
        await using var neverKeptAny = await StartAsync(2, keepsClaims: false);
        await using (await StartAsync(1, keepsClaims: true))
        {
            await RunAsync(0, "put --subject ann --predicate city --value Oslo --confidence 1");
            await RunAsync(1, "put --subject ann --predicate city --value Rome --confidence 1");
            Assert.StartsWith("0 would erase 2 claims", await RunAsync(0, "erase --subject ann --dry-run"));
        }

        Assert.Matches($"^1 1 claim erased.*\n127.0.0.1:{_ports[1]} is down", await RunAsync(0, "erase --subject ann"));
        await using (await StartAsync(1, keepsClaims: false))
        {
            Assert.Matches($"^1 .*\n127.0.0.1:{_ports[1]} was skipped", await RunAsync(0, "erase --subject ann"));
        }

        await using var second = await StartAsync(1, keepsClaims: true);
        Assert.Equal("0 1 claim erased; the content has left 2 nodes\n", await RunAsync(0, "erase --subject ann"));
        Assert.Equal("0 no claims\n", await RunAsync(1, "query"));
    }

    /// <summary>The exit code, and what was printed.</summary>
    private async Task<string> RunAsync(int node, string words)
    {
        using StringWriter output = new() { NewLine = "\n" };
        var code = await CommandLine.RunAsync(
            ["assert", .. words.Split(' '), "--url", $"http://127.0.0.1:{_ports[node]}"], output, output);
        return $"{code} {output}";
    }

    private async Task<NodeHost> StartAsync(int node, bool keepsClaims)
    {
        var config = new NodeConfig
        {
            DataDir = Path.Combine(_directory, $"n{node}"),
            ClusterFile = ClusterFile,
            NodeId = $"n{node}",
            Assertions = keepsClaims,
            TimeSeries = false,
        };
        var (host, failure) = await NodeHost.StartAsync(
            config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.True(host is not null, failure?.Message);
        return host;
    }
}
