using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Assertions.Rpc;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Rpc;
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
        using var calls = new RpcClient(new CallProof(""), TimeProvider.System);
        var clock = await new SyncClient(calls).ReadClockAsync(
            new HostPort("127.0.0.1", rpc), TimeProvider.System, TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
        Assert.NotNull(clock);
    }
}
