using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Gateway;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>Dashboards and alarms name metrics, so these stay as they are.</summary>
public sealed class MetricsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-metrics-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task Names_and_types_are_as_published()
    {
        var (resp, api, lines) = (Loopback.FreePort(), Loopback.FreePort(), Loopback.FreePort());
        var file = Path.Combine(_directory, "cluster.toml");
        await File.WriteAllTextAsync(file, $"""
            node_id = "one"
            shard_count = 1

            [[nodes]]
            id = "one"
            address = "127.0.0.1:{lines}"
            shards = [0]
            resp_port = {resp}
            api_port = {api}
            rpc_port = {Loopback.FreePort()}
            """, TestContext.Current.CancellationToken);
        var config = new NodeConfig { DataDir = Path.Combine(_directory, "data"), ClusterFile = file, Assertions = true, TimeSeries = true };
        var (node, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.True(node is not null, failure?.Message);
        await using var ending = node;
        var front = new GatewayConfig { RespPort = Loopback.FreePort(), HttpPort = Loopback.FreePort(), Seeds = [new HostPort("127.0.0.1", resp)] };
        var (gateway, problem) = await GatewayHost.StartAsync(front, NullLoggerFactory.Instance, TimeProvider.System);
        Assert.True(gateway is not null, problem);
        await using var endingToo = gateway;

        var published = new List<string>();
        foreach (var port in (int[])[api, lines, front.HttpPort])
        {
            await ReadAsync(port); // requests are counted from the first on
            published.AddRange((await ReadAsync(port)).Split('\n').Where(line => line.StartsWith('#')));
        }

        Golden.Check("Node", "metrics", string.Join('\n', published));
    }

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private Task<string> ReadAsync(int port) =>
        _http.GetStringAsync(new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}/metrics")), TestContext.Current.CancellationToken);
}
