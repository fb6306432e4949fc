using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;
using Trefoil.Cluster.Failover.Clients;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Security;

/// <summary>Three nodes and a gateway that start without a password, until CONFIG SET gives them one.</summary>
[Interop]
[UnsupportedOSPlatform("windows")]
public sealed class OpenNodeTests(OpenNodeTests.OpenCluster cluster) : IClassFixture<OpenNodeTests.OpenCluster>
{
    private const string Foreign = "Host: rebound.example";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_redis_port_closes_on_an_http_request_and_runs_none_of_its_body()
    {
        int[] ports = [.. cluster.Nodes.All.Select(node => node.Port), cluster.Gateway.Port, cluster.Sentinels[0]];
        foreach (var port in ports)
        {
            foreach (var head in (string[])["POST / HTTP/1.1", "PUT / HTTP/1.1\r\nhost: a"])
            {
                var replies = await ExchangeAsync(port, $"{head}\r\n\r\nSET planted 1\r\nPING\r\nQUIT\r\n");
                Assert.DoesNotContain("PONG", replies, StringComparison.Ordinal);
            }
        }

        Assert.Equal("0", await RespCall.RunAsync(ports[0], "EXISTS", "planted"));
    }

    [Fact]
    public async Task Every_http_port_refuses_a_foreign_host_and_lets_collectors_keep_their_points()
    {
        var (node, gateway) = (cluster.Nodes[0], $"http://127.0.0.1:{cluster.Gateway.HttpPort}");
        foreach (var url in (string[])[$"{node.Api}/v1/keys", $"{node.Api}/metrics", $"{gateway}/v1/keys"])
        {
            Assert.Equal("403", await SeededNode.StatusAsync("-H", Foreign, url));
            Assert.Equal("200", await SeededNode.StatusAsync("-H", "Host: db.example:80", url));
        }

        foreach (var server in (string[])[node.Influx, gateway])
        {
            Assert.Equal("403", await SeededNode.StatusAsync("-H", Foreign, $"{server}/query?q=SHOW+DATABASES"));
            Assert.Equal("204", await SeededNode.StatusAsync("-H", Foreign, $"{server}/ping"));
            var write = await SeededNode.CurlAsync("-i", "-H", Foreign, "-d", "m v=1", $"{server}/write?db=d");
            Assert.Matches("(?s)^HTTP/1.1 503.*rebound.example.*allowed_hosts", write.Output);
        }
    }

    [Fact]
    public async Task Commands_for_one_node_are_not_relayed_to_the_primary()
    {
        var nodes = (await cluster.Nodes.ShardsAsync(1))[0];

        foreach (var port in (int[])[nodes[1].Port, cluster.Gateway.Port])
        {
            Assert.Matches(
                $"^ERR .*the primary, {nodes[0].Address}\\..*kv --local",
                await RespCall.RunAsync(port, "CONFIG", "SET", "slave-priority", "0"));
            Assert.Matches(
                $"^ERR SHUTDOWN is refused.*the primary, {nodes[0].Address}\\..*kv --local.*SIGTERM",
                await RespCall.RunAsync(port, "SHUTDOWN", "NOSAVE"));
        }

        Assert.Equal("PONG", await RespCall.RunAsync(nodes[0].Port, "PING"));
    }

    [Fact]
    public async Task A_password_that_would_guard_only_one_node_is_refused()
    {
        Assert.Matches(
            "^ERR .*without a secret.*requirepass_file",
            await RespCall.RunAsync(cluster.Nodes[0].Port, "CONFIG", "SET", "requirepass", "pw"));
    }

    [Fact]
    public async Task With_a_secret_a_password_guards_all_nodes_and_ports_and_outlasts_the_primary()
    {
        using var seeded = new SeededNodes("start", 3, seeds: 3, "--secret", "between-nodes", "--assertions", "false");
        await SeededNodes.StartAsync(seeded.All);
        var nodes = (await seeded.ShardsAsync(1))[0];
        using var gateway = await GatewayProcess.StartAsync(nodes.Select(n => n.Port), "--secret", "between-nodes");
        Assert.Equal("OK", await RespCall.RunAsync(gateway.Port, "SET", "a", "1"));
        await using var admin = await Listener.ConnectAsync(nodes[1].Port);

        Assert.Equal("OK", await admin.CallAsync("CONFIG SET requirepass pw"));
        Assert.Equal("1", await admin.CallAsync("GET a"));
        await nodes[0].StopAsync();
        await SeededNodes.StartAsync(nodes[0]);

        Assert.Equal("1", await admin.CallAsync("GET a"));
        Assert.StartsWith("NOAUTH", await RespCall.RunAsync(gateway.Port, "GET", "a"));
        foreach (var node in nodes)
        {
            Assert.StartsWith("NOAUTH", await RespCall.LocalAsync(node.Port, "DBSIZE"));
            Assert.Equal("401", await SeededNode.StatusAsync($"{node.Influx}/query?q=SHOW+DATABASES"));
            Assert.Equal("200", await SeededNode.StatusAsync("-u", "default:pw", "-H", Foreign, $"{node.Api}/metrics"));
        }

        await Eventually.Equals(
            "a foreign name at the gateway", "401",
            () => SeededNode.StatusAsync("-H", Foreign, $"http://127.0.0.1:{gateway.HttpPort}/v1/keys"),
            SeededNodes.Deadline);
    }

    [Fact]
    public async Task A_lone_node_keeps_its_password_through_a_restart_and_closes_an_open_directory()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--assertions", "false");
        var node = nodes[0];
        await SeededNodes.StartAsync(node);
        await nodes.SettledAsync();

        Assert.Equal("OK", await RespCall.RunAsync(node.Port, "CONFIG", "SET", "requirepass", "pw"));
        Assert.Equal("401", await SeededNode.StatusAsync($"{node.Influx}/query?q=SHOW+DATABASES"));
        await node.StopAsync();
        (await Tool.RunAsync("chmod", "-R", "go+rX", node.Data)).Ok();
        await SeededNodes.StartAsync(node);

        Assert.StartsWith("NOAUTH", await RespCall.RunAsync(node.Port, "DBSIZE"));
        Assert.Equal("200", await SeededNode.StatusAsync($"{node.Influx}/query?q=SHOW+DATABASES&u=default&p=pw"));
        Assert.DoesNotContain(Directory.GetDirectories(node.Data).Append(node.Data), IsShared);
    }

    [Fact]
    public async Task Data_directories_and_redirected_exports_are_private()
    {
        var (node, export) = (cluster.Nodes[0], Path.Combine(cluster.Nodes.Directory, "claims.jsonl"));
        var command = $"umask 0; '{Tool.Trefoil}' assert export --node {node.Address}";

        (await Tool.RunAsync("sh", "-c", $"{command} > '{export}'")).Ok();

        Assert.DoesNotContain(Directory.GetFileSystemEntries(node.Data).Append(node.Data).Append(export), IsShared);
    }

    private static bool IsShared(string path) => ((int)File.GetUnixFileMode(path) & 0b111_111) != 0;

    /// <summary>What the server sends until it closes the connection.</summary>
    private static async Task<string> ExchangeAsync(int port, string request)
    {
        using var client = new TcpClient();
        using var replies = new MemoryStream();
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), Token);
        try
        {
            await client.GetStream().CopyToAsync(replies, Token).WaitAsync(SeededNodes.Deadline, Token);
        }
        catch (IOException)
        {
            // Closing with unread input resets the connection.
        }

        return Encoding.ASCII.GetString(replies.ToArray());
    }

    public sealed class OpenCluster : IAsyncLifetime
    {
        private static readonly string[] Allowed = ["--allowed-hosts", "db.example"];

        internal SeededNodes Nodes { get; } = new("start", 3, seeds: 3, Allowed);

        internal GatewayProcess Gateway { get; private set; } = null!;

        internal int[] Sentinels { get; private set; } = [];

        public async ValueTask InitializeAsync()
        {
            Sentinels = StockClients.OpenSentinels(Nodes.All);
            await SeededNodes.StartAsync(Nodes.All);
            await Nodes.ShardsAsync(1);
            Gateway = await GatewayProcess.StartAsync(Nodes.All.Select(node => node.Port), Allowed);
            await Eventually.Equals(
                "the gateway is ready", "200",
                () => SeededNode.StatusAsync($"http://127.0.0.1:{Gateway.HttpPort}/readyz"), SeededNodes.Deadline);
        }

        public ValueTask DisposeAsync()
        {
            Gateway?.Dispose();
            Nodes.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
