using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>Clients that know nothing of clusters, and a gateway between them and a sharded one.</summary>
[Interop]
public sealed class PlainClientTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    [Fact]
    public async Task Redis_cli_without_c_uses_keys_of_every_node()
    {
        Assert.Equal("OK", await Clusters.Gateway.CallAsync("flushall"));
        Assert.Equal("OK", await Clusters.Gateway.CallAsync("mset", "a", "1", "b", "2", "c", "3"));
        Assert.Equal("OK", await Clusters.Gateway.CallAsync("set", "d", "4"));
        Assert.Equal("1\n2\n\n3\n4", await Clusters.Gateway.CallAsync("mget", "a", "b", "nothing", "c", "d"));
        Assert.Equal("4", await Clusters.Gateway.CallAsync("dbsize"));
        Assert.Equal(["a", "b", "c", "d"], (await Clusters.Gateway.CallAsync("--scan")).Split('\n').Order(StringComparer.Ordinal));
        Assert.Equal("4", await Clusters.Gateway.CallAsync("del", "a", "b", "c", "d", "nothing"));
    }

    [Fact]
    public async Task What_a_gateway_cannot_do_is_refused_with_what_to_do_instead()
    {
        Assert.StartsWith("CROSSSLOT ", await Clusters.Gateway.CallAsync("msetnx", "a", "1", "b", "2"), StringComparison.Ordinal);
        Assert.EndsWith("connect to a node", await Clusters.Gateway.CallAsync("cluster", "nodes"), StringComparison.Ordinal);
        Assert.StartsWith("ERR wrong number of arguments for 'get' command", await Clusters.Gateway.CallAsync("get"), StringComparison.Ordinal);
        var ended = await Tool.TrefoilAsync("gateway", "--resp-port", "1");
        Assert.Equal((2, "trefoil: gateway: --seeds is missing: pass the RESP address of a node, such as 127.0.0.1:6379. See `trefoil gateway --help`.\n"), (ended.ExitCode, ended.Error));
    }

    [Fact]
    public async Task Ioredis_as_for_a_single_server_pipelines_blocks_and_subscribes()
    {
        var scripts = await Tool.NpmScripts.Value;

        var result = await Tool.RunAsync("node", Path.Combine(scripts, "plain_ioredis.js"), $"{Clusters.Gateway.Port}");

        Assert.True(result is { ExitCode: 0, Output: "all as from a single server\n" }, result.ToString());
    }
}
