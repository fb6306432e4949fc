using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>Clients that know nothing of clusters, and a gateway between them and one: two primaries with a replica each.</summary>
[Interop]
public sealed class PlainClientTests(PlainClientTests.Behind behind) : IClassFixture<PlainClientTests.Behind>
{
    private const int Clients = 4;

    [Fact]
    public async Task Redis_cli_without_c_uses_keys_of_every_node()
    {
        Assert.Equal("OK", await behind.Gateway.CallAsync("flushall"));
        Assert.Equal("OK", await behind.Gateway.CallAsync("mset", "a", "1", "b", "2", "c", "3"));
        Assert.Equal("OK", await behind.Gateway.CallAsync("set", "d", "4"));
        Assert.Equal("1\n2\n\n3\n4", await behind.Gateway.CallAsync("mget", "a", "b", "nothing", "c", "d"));
        Assert.Equal("4", await behind.Gateway.CallAsync("dbsize"));
        Assert.Equal(["a", "b", "c", "d"], (await behind.Gateway.CallAsync("--scan")).Split('\n').Order(StringComparer.Ordinal));
        Assert.Equal("4", await behind.Gateway.CallAsync("del", "a", "b", "c", "d", "nothing"));
    }

    [Fact]
    public async Task What_a_gateway_cannot_do_is_refused_with_what_to_do_instead()
    {
        Assert.StartsWith("CROSSSLOT ", await behind.Gateway.CallAsync("msetnx", "a", "1", "b", "2"), StringComparison.Ordinal);
        Assert.EndsWith("connect to a node", await behind.Gateway.CallAsync("cluster", "nodes"), StringComparison.Ordinal);
        Assert.StartsWith("ERR wrong number of arguments for 'get' command", await behind.Gateway.CallAsync("get"), StringComparison.Ordinal);
        var ended = await Tool.TrefoilAsync("gateway", "--resp-port", "1");
        Assert.Equal((2, "trefoil: gateway: --seeds is missing: pass the RESP address of a node, such as 127.0.0.1:6379. See `trefoil gateway --help`.\n"), (ended.ExitCode, ended.Error));
    }

    [Fact]
    public async Task Ioredis_as_for_a_single_server_pipelines_blocks_and_subscribes()
    {
        var scripts = await Tool.NpmScripts.Value;

        var result = await Tool.RunAsync("node", Path.Combine(scripts, "plain_ioredis.js"), $"{behind.Gateway.Port}");

        Assert.True(result is { ExitCode: 0, Output: "all as from a single server\n" }, result.ToString());
    }

    /// <summary>A write that was on its way to the killed node may have been done: that alone is told to its client, who decides.</summary>
    [Fact]
    public async Task A_primary_that_is_killed_costs_no_read_and_no_write_that_had_not_left()
    {
        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients).Select(number => UseAsync(number, stop.Token)).ToList();
        var port = behind.Cluster.Resp(1);
        await behind.Cluster.KillAsync(1);
        await Eventually.See(
            "the replica has taken over", "its role", () => behind.Cluster.FieldAsync(3, "role", "info", "replication"), role => role == "master", TimeSpan.FromSeconds(30));
        Assert.Equal("OK", await behind.Gateway.CallAsync("mset", "a", "1", "b", "2"));
        await stop.CancelAsync();

        foreach (var errors in await Task.WhenAll(clients))
        {
            Assert.All(errors, error => Assert.StartsWith($"SET CONNECTIONLOST 127.0.0.1:{port}", error, StringComparison.Ordinal));
            Assert.True(errors.Count <= 1, string.Join('\n', errors));
        }

        await behind.Cluster.RestartAsync(1);
    }

    /// <summary>Writes and reads keys of all slots through one connection until told to stop; what went wrong.</summary>
    private async Task<List<string>> UseAsync(int number, CancellationToken stop)
    {
        var (client, failure) = await Trefoil.Client.RespConnection.ConnectAsync(
            new HostPort("127.0.0.1", behind.Gateway.Port), TimeSpan.FromSeconds(5), TimeProvider.System, CancellationToken.None);
        Assert.Null(failure);
        await using var owned = client!;
        var errors = new List<string>();
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var key = $"{number}:{i % 50}";
            var written = await client!.SendAsync("SET", key, $"{i}");
            var read = await client.SendAsync("GET", key);
            errors.AddRange(written.IsError ? [$"SET {written.Text}"] : read.Text == $"{i}" ? [] : [$"GET {read.Text}, not {i}"]);
        }

        return errors;
    }

    /// <summary>What the tests of the class share.</summary>
    public sealed class Behind : IAsyncLifetime
    {
        internal LocalCluster Cluster { get; private set; } = null!;

        internal GatewayProcess Gateway { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            // Asynchronous replicas may lack what was just acknowledged, and then the tests' reads would miss it.
            Cluster = await LocalCluster.UpAsync(4, "--replicas", "1", "--set", "replication_mode=quorum");
            Gateway = await GatewayProcess.StartAsync(Cluster);
        }

        public async ValueTask DisposeAsync()
        {
            Gateway.Dispose();
            await Cluster.DisposeAsync();
        }
    }
}
