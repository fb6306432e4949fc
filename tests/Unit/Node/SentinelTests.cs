using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.Client;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>The Sentinel port of one node: its settings, and bad input.</summary>
public sealed class SentinelTests : IDisposable
{
    private readonly EmbeddedNodes _nodes = new();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData(0, "shop", false, "sentinel_name needs sentinel_port")]
    [InlineData(26379, "my shop", false, "without spaces")]
    [InlineData(26379, "shop", true, "Redis Cluster protocol")]
    [InlineData(65500, "shop", false, "set sentinel_data_port")]
    public void Settings_that_cannot_work_are_refused(int port, string name, bool isSharded, string remedy) =>
        Assert.Contains(
            remedy, SentinelSettings.Problem(new() { SentinelPort = port, SentinelName = name, Sharded = isSharded }),
            StringComparison.Ordinal);

    [Fact]
    public async Task A_port_that_the_node_uses_twice_is_named_with_both_settings()
    {
        var config = _nodes.Config("node") with { SentinelDataPort = Loopback.FreePort() };
        Assert.Contains(
            "(sentinel_port, and also api_port)",
            await _nodes.RefusalAsync(config with { SentinelPort = config.ApiPort }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_port_is_held_but_refuses_connections_until_the_node_has_joined()
    {
        var (first, second) = (_nodes.Config("first"), _nodes.Config("second"));
        HostPort[] seeds = [new(first.Bind, first.RespPort), new(second.Bind, second.RespPort)];
        var port = Loopback.FreePort();
        await using var host = await StartAsync(
            first with { SentinelPort = port, SentinelDataPort = Loopback.FreePort() });

        Assert.StartsWith("refused", await AskAsync(), StringComparison.Ordinal);
        using (var rival = new TcpListener(IPAddress.Loopback, port))
        {
            Assert.Throws<SocketException>(rival.Start);
        }

        await using var peer = await StartAsync(second);
        await Eventually.True("the port listens", IsListening, EmbeddedNodes.Deadline);
        Assert.Equal("the primary", await AskAsync());

        bool IsListening()
        {
            using var client = new TcpClient();
            return Record.Exception(() => client.Connect(IPAddress.Loopback, port)) is null;
        }

        async Task<NodeHost> StartAsync(NodeConfig config)
        {
            var (started, failure) = await NodeHost.StartAsync(
                config with { Placement = "auto", Seeds = seeds }, _nodes, TimeProvider.System, Ended);
            return started ?? throw new InvalidOperationException(failure!.Message);
        }

        async Task<string> AskAsync()
        {
            var (connection, failure) = await RespConnection.ConnectAsync(
                new HostPort(first.Bind, port), EmbeddedNodes.Deadline, TimeProvider.System, Ended);
            await using (connection)
            {
                return connection is null ? $"refused: {failure}"
                    : await connection.SendAsync("SENTINEL", "MASTERS") is { IsError: true } error ? error.Text!
                    : "the primary";
            }
        }
    }

    [Theory]
    [InlineData("SENTINEL MASTERS\r\nQUIT\r\n", "-ERR Sentinel serves only a standalone cluster")]
    [InlineData("SENTINEL MONITOR a b c d\r\nQUIT\r\n", "-ERR unknown SENTINEL subcommand")]
    [InlineData("SENTINEL\r\nQUIT\r\n", "-ERR unknown SENTINEL subcommand")]
    [InlineData("sentinel master\r\nQUIT\r\n", "-ERR wrong number of arguments")]
    [InlineData("\r\n*0\r\nHELLO 4\r\nQUIT\r\n", "-NOPROTO")]
    [InlineData("*1\r\n$4\r\na\r\nb\r\nQUIT\r\n", "-ERR unknown command 'a  b'")]
    [InlineData("*1\r\n$999999999\r\n", "-ERR Protocol error")]
    [InlineData("*x\r\n", "-ERR Protocol error")]
    public async Task Bad_input_gets_one_error(string input, string error)
    {
        var config = _nodes.Config("node") with
        {
            SentinelPort = Loopback.FreePort(),
            SentinelDataPort = Loopback.FreePort(),
        };
        await using var host = await _nodes.StartAsync(config);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, config.SentinelPort, TestContext.Current.CancellationToken);
        using var reader = new StreamReader(client.GetStream());

        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(input), TestContext.Current.CancellationToken);

        Assert.Matches(
            $"^{error}[^\r\n]*\r\n(\\+OK\r\n)?$", await reader.ReadToEndAsync(TestContext.Current.CancellationToken));
    }
}
