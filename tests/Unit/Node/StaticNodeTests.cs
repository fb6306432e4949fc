using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Assertions.Rpc;
using Trefoil.Client;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>Nodes of a cluster that a file describes.</summary>
public sealed class StaticNodeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-static-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task One_file_serves_all_nodes_each_listens_where_it_says_and_answers_calls_of_others()
    {
        var (resp, api, rpc) = (Loopback.FreePort(), Loopback.FreePort(), Loopback.FreePort());
        var file = Path.Combine(_directory, "cluster.toml");
        await File.WriteAllTextAsync(file, $"""
            node_id = "one"
            replication_factor = 1
            shard_count = 2

            [[nodes]]
            id = "one"
            address = "127.0.0.1:{Loopback.FreePort()}"
            shards = [0]

            [[nodes]]
            id = "two"
            address = "127.0.0.1:{Loopback.FreePort()}"
            shards = [1]
            resp_port = {resp}
            api_port = {api}
            rpc_port = {rpc}
            """, TestContext.Current.CancellationToken);
        var config = new NodeConfig { DataDir = Path.Combine(_directory, "data"), ClusterFile = file, NodeId = "two", Assertions = true, TimeSeries = false };

        var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);

        Assert.True(host is not null, failure?.Message);
        await using var ending = host;
        Assert.Equal(resp, host.Cluster.Topology.Find(host.Cluster.Self)!.Endpoints.RespPort);
        using var calls = RpcWorld.NewClient();
        var clock = await new SyncClient(calls).ReadClockAsync(
            new HostPort("127.0.0.1", rpc), TimeProvider.System, TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
        Assert.NotNull(clock);
    }

    [Theory]
    [InlineData("")]
    [InlineData("feature_level = 5")]
    [Slow]
    public async Task Streams_and_continuous_queries_work_at_each_level(string pin)
    {
        var (resp, line, token) = (Loopback.FreePort(), Loopback.FreePort(), TestContext.Current.CancellationToken);
        var file = Path.Combine(_directory, "cluster.toml");
        await File.WriteAllTextAsync(file, $"""
            {pin}
            shard_count = 1

            [[nodes]]
            id = "one"
            address = "127.0.0.1:{line}"
            shards = [0]
            resp_port = {resp}
            api_port = {Loopback.FreePort()}
            rpc_port = {Loopback.FreePort()}
            """, token);
        var config = new NodeConfig
        {
            DataDir = Path.Combine(_directory, "data"),
            ClusterFile = file,
            NodeId = "one",
            Assertions = false,
            TimeSeries = true,
        };
        var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, token);
        Assert.True(host is not null, failure?.Message);
        await using var ending = host;
        await using var keys = new ClusterClient([new("127.0.0.1", resp)], new(), TimeProvider.System);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var stream = await keys.SendAsync("XADD", "s", "*", "f", "v");
        using var query = await http.PostAsync(
            new Uri($"http://127.0.0.1:{line}/query?q=CREATE DATABASE d; CREATE CONTINUOUS QUERY q ON d "
                + "BEGIN SELECT sum(v) INTO b FROM a GROUP BY time(1h) END"), null, token);

        Assert.False(stream.IsError, stream.Text);
        Assert.DoesNotContain("error", await query.Content.ReadAsStringAsync(token), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_is_healthy_only_while_it_reaches_enough_owners_for_a_default_write()
    {
        var ports = (int[])[Loopback.FreePort(), Loopback.FreePort()];
        var file = Path.Combine(_directory, "cluster.toml");
        var nodes = ports.Select((port, i) => $"""
            [[nodes]]
            id = "n{i}"
            address = "127.0.0.1:{port}"
            {(i == 0 ? "shards" : "replica_shards")} = [0]
            resp_port = {Loopback.FreePort()}
            api_port = {Loopback.FreePort()}
            rpc_port = {Loopback.FreePort()}

            """);
        await File.WriteAllTextAsync(
            file, "shard_count = 1\nreplication_factor = 2\n" + string.Concat(nodes), TestContext.Current.CancellationToken);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await using var first = await StartAsync("n0");
        await HealthSaysAsync("too few nodes are up to store a point: 1 of 2");
        await using (await StartAsync("n1"))
        {
            await HealthSaysAsync("\"status\":\"pass\"");
        }

        await HealthSaysAsync("1 of 2");

        async Task<NodeHost> StartAsync(string id)
        {
            var config = new NodeConfig
            {
                DataDir = Path.Combine(_directory, id),
                ClusterFile = file,
                NodeId = id,
                Assertions = false,
                TimeSeries = true,
            };
            var (host, failure) = await NodeHost.StartAsync(
                config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
            Assert.True(host is not null, failure?.Message);
            return host;
        }

        Task HealthSaysAsync(string text) => Eventually.True($"/health says {text}", async () =>
        {
            using var answer = await http.GetAsync(new Uri($"http://127.0.0.1:{ports[0]}/health"));
            return (await answer.Content.ReadAsStringAsync()).Contains(text);
        }, TimeSpan.FromSeconds(30));
    }
}
