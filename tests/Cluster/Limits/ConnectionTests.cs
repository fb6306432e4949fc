using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>Too many, too slow and half-closed connections, on every client port of a node and a gateway.</summary>
public sealed class ConnectionTests(ConnectionTests.Servers servers) : IClassFixture<ConnectionTests.Servers>
{
    private const string RespRefusal = "-ERR max number of clients reached\r\n";
    private const string HttpRefusal = "HTTP/1.1 503 ";

    [Fact]
    public async Task Maxclients_is_lowered_to_what_the_descriptor_limit_allows()
    {
        await servers.Node.LogsAsync("maxclients is lowered from 10000 to ");
        await servers.Gateway.LogsAsync("max_clients is lowered from 10000 to ");
        Assert.Equal("OK", await servers.Node.CallAsync("CONFIG", "SET", "maxclients", "20000"));

        await servers.Node.LogsAsync("maxclients is lowered from 20000 to ");
        var shown = await servers.Node.CallAsync("CONFIG", "GET", "maxclients");
        Assert.InRange(int.Parse(shown.Split('\n')[1], CultureInfo.InvariantCulture), 50, 384);
    }

    [Theory]
    [InlineData("node resp", RespRefusal)]
    [InlineData("node api", HttpRefusal)]
    [InlineData("node points", HttpRefusal)]
    [InlineData("node gateway", HttpRefusal)]
    [InlineData("gateway resp", RespRefusal)]
    [InlineData("gateway http", HttpRefusal)]
    public async Task Idle_connections_are_refused_before_they_use_up_the_descriptors(string name, string refusal)
    {
        var process = servers.Of(name);
        using var earlier = new RawConnection(process.RespPort);
        Assert.Equal("+OK\r\n"u8, earlier.Call("SET", "a", "1"));
        var idle = Enumerable.Range(0, 450).Select(_ => Connect(servers.PortOf(name))).ToList();
        try
        {
            Assert.StartsWith(refusal, await ReadToEndAsync(idle[^1]), StringComparison.Ordinal);

            // Each needs a new descriptor: a file on the node, a connection of its own on the gateway.
            Assert.Equal(
                process == servers.Node ? "+OK\r\n"u8 : "*-1\r\n"u8,
                process == servers.Node ? earlier.Call("SAVE") : earlier.Call("BLPOP", "none", "0.01"));
        }
        finally
        {
            idle.ForEach(socket => socket.Dispose());
            await AllGoneAsync(process);
        }
    }

    [Fact]
    public async Task A_gateway_refuses_to_spend_the_reserve_on_connections_to_nodes()
    {
        var clients = Enumerable.Range(0, 450).Select(_ => Connect(servers.Gateway.RespPort)).ToList();
        try
        {
            Assert.Equal(RespRefusal, await ReadToEndAsync(clients[^1]));
            var replies = new List<string>();
            foreach (var client in clients.Take(50))
            {
                await client.SendAsync("WATCH a\r\n"u8.ToArray());
                using var reader = new StreamReader(new NetworkStream(client));
                replies.Add((await reader.ReadLineAsync(TestContext.Current.CancellationToken))!);
            }

            Assert.Equal("+OK", replies[0]);
            Assert.StartsWith("-ERR the gateway is out of file descriptors", replies[^1], StringComparison.Ordinal);
        }
        finally
        {
            clients.ForEach(socket => socket.Dispose());
            await AllGoneAsync(servers.Gateway);
        }
    }

    [Theory]
    [InlineData("node resp")]
    [InlineData("gateway resp")]
    public async Task A_client_that_writes_everything_and_half_closes_gets_every_reply(string name)
    {
        var value = new string('v', 10_000);
        var pair = $"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$10000\r\n{value}\r\nGET k\r\n";
        using var client = Connect(servers.PortOf(name));

        client.Send(Encoding.ASCII.GetBytes(Repeat(pair, 4000) + "KEYS k\r\nMULTI\r\nDEL k\r\nEXEC\r\n"));
        client.Shutdown(SocketShutdown.Send);

        var expected =
            Repeat($"+OK\r\n$10000\r\n{value}\r\n", 4000) + "*1\r\n$1\r\nk\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n";
        Assert.Equal(expected, await ReadToEndAsync(client));
    }

    [Theory]
    [InlineData("node resp")]
    [InlineData("gateway resp")]
    public async Task A_client_that_never_reads_is_closed_at_the_query_buffer_limit(string name)
    {
        using var client = Connect(servers.PortOf(name));
        var echo = Encoding.ASCII.GetBytes($"*2\r\n$4\r\nECHO\r\n$1000000\r\n{new string('v', 1_000_000)}\r\n");

        await Assert.ThrowsAsync<SocketException>(async () =>
        {
            for (var i = 0; i < 200; i++)
            {
                await client.SendAsync(echo).WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
            }
        });

        await servers.Of(name).LogsAsync("Send smaller pipelines");
        Assert.Equal("0", await servers.Gateway.CallAsync("EXISTS", "nothing"));
    }

    [Fact]
    public async Task A_slow_upload_gets_503_so_that_agents_send_it_again()
    {
        (string Port, string Path)[] uploads =
        [
            ("node api", "/v1/assertions"), ("node points", "/write?db=d"), ("node points", "/query"),
            ("node gateway", "/write?db=d"), ("gateway http", "/write?db=d"), ("gateway http", "/v1/assertions"),
        ];

        var answers = await Task.WhenAll(uploads.Select(async upload =>
        {
            using var client = Connect(servers.PortOf(upload.Port));
            await client.SendAsync(Encoding.ASCII.GetBytes(
                $"POST {upload.Path} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n"
                + "Content-Length: 1000\r\n\r\n{"));
            return await ReadToEndAsync(client);
        }));

        Assert.All(answers, answer => Assert.Matches("(?s)^HTTP/1.1 503 .*Retry-After: 1.*(slow|SLOW)", answer));
    }

    [Fact]
    public async Task Bodies_take_a_quarter_of_a_limited_heap_at_most()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 6).Select(async _ =>
        {
            using var client = Connect(servers.PortOf("node points"));
            await client.SendAsync(Encoding.ASCII.GetBytes(
                "POST /write?db=d HTTP/1.1\r\nHost: a\r\nContent-Length: 30000000\r\n\r\nm"));
            var answer = new byte[4096];
            return Encoding.ASCII.GetString(answer, 0, await client.ReceiveAsync(answer));
        }));

        Assert.Contains(answers, answer => answer.Contains("too many writes", StringComparison.Ordinal));
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    private static Socket Connect(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.SendTimeout = 20_000;
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private static async Task<string> ReadToEndAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var (text, buffer) = (new StringBuilder(), new byte[1 << 16]);
        while (await socket.ReceiveAsync(buffer, deadline.Token) is > 0 and var count)
        {
            text.Append(Encoding.ASCII.GetString(buffer, 0, count));
        }

        return text.ToString();
    }

    /// <summary>The next test needs the descriptors back.</summary>
    private static Task<int> AllGoneAsync(LimitedProcess process) => Eventually.See(
        "connections are closed", "free descriptors", () => Task.FromResult(process.OpenDescriptors),
        open => open < 340, LimitedProcess.Deadline);

    public sealed class Servers : IAsyncLifetime
    {
        private static readonly string[] Options = ["--upload-grace-ms", "1500", "--client-query-buffer-limit", "48mb"];

        internal LimitedProcess Node { get; } = new();

        internal LimitedProcess Gateway { get; } = new();

        public async ValueTask InitializeAsync()
        {
            Assert.Null(await Node.StartNodeAsync(
                "ulimit -n 512; export DOTNET_GCHeapHardLimit=0x20000000",
                ["--sharded", "--gateway", "--appendfsync", "always", .. Options]));
            await Node.LogsAsync("ready:");
            Assert.Null(await Gateway.StartGatewayAsync("ulimit -n 512", Node, Options));
            await Gateway.LogsAsync("Redis clients at");
        }

        public ValueTask DisposeAsync()
        {
            Gateway.Dispose();
            Node.Dispose();
            return ValueTask.CompletedTask;
        }

        internal LimitedProcess Of(string name) => name.StartsWith("node", StringComparison.Ordinal) ? Node : Gateway;

        internal int PortOf(string name) => name switch
        {
            "node resp" => Node.RespPort,
            "node api" => Node.ApiPort,
            "node points" => Node.PointPort,
            "node gateway" => Node.GatewayPort,
            "gateway resp" => Gateway.RespPort,
            _ => Gateway.GatewayPort,
        };
    }
}
