using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>Clients that keep reading, and whose replies together are far beyond the bound on output.</summary>
public sealed class PromptReaderTests
{
    private const string SmallHeap = "export DOTNET_GCHeapHardLimit=0x10000000"; // 256 MiB
    private const int Readers = 20;
    private const int BytesPerRead = 2048;

    private static readonly string[] Keys = [.. "abcdefghijkl".Select(letter => $"{letter}")];
    private static readonly string Gets = string.Concat(Keys.Select(key => $"GET {key}\r\n"));
    private static readonly string MultiGet = $"MGET {string.Join(' ', Keys)}\r\n";
    private static readonly string Values = string.Concat(Keys.Select(key => $"$1000000\r\n{ValueOf(key)}\r\n"));

    [Fact]
    public async Task A_node_closes_none_of_them()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(SmallHeap, LimitedProcess.KeysOnly));
        await FillAsync(node);

        ReadTogether(node.RespPort, MultiGet, $"*12\r\n{Values}");
        ReadTogether(node.RespPort, $"MULTI\r\n{MultiGet}EXEC\r\n", $"+OK\r\n+QUEUED\r\n*1\r\n*12\r\n{Values}");

        Assert.DoesNotContain("is closed", node.Log);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_buffers_of_earlier_replies_do_not_fill_the_heap()
    {
        const int values = 30;
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(SmallHeap, LimitedProcess.KeysOnly));
        await FillAsync(node);
        var request = Encoding.ASCII.GetBytes($"MGET{string.Concat(Enumerable.Repeat(" a", values))}\r\n");
        var value = $"$1000000\r\n{ValueOf("a")}\r\n";
        var expected = Encoding.ASCII.GetBytes($"*{values}\r\n{string.Concat(Enumerable.Repeat(value, values))}");
        var reply = new byte[expected.Length];
        using var client = new TcpClient("127.0.0.1", node.RespPort);

        for (var round = 0; round < 100; round++)
        {
            client.GetStream().Write(request);
            var count = client.GetStream().ReadAtLeast(reply, reply.Length, throwOnEndOfStream: false);
            Assert.True(count == reply.Length, $"the client was closed in round {round}");
            Assert.True(reply.AsSpan().SequenceEqual(expected), "wrong reply");
        }
    }

    [Fact]
    public async Task A_reply_beyond_the_heap_is_an_error_with_the_remedy_and_its_client_goes_on()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(SmallHeap, LimitedProcess.KeysOnly));
        await FillAsync(node);
        using var client = new RawConnection(node.RespPort);

        var reply = Encoding.ASCII.GetString(client.Call(["MGET", .. Enumerable.Repeat("a", 300)]));

        Assert.Matches("^-ERR reply too long: .* Ask for less", reply);
        Assert.Equal("+OK\r\n", Encoding.ASCII.GetString(client.Call("SET", "a", "1")));
        Assert.DoesNotContain("OutOfMemory", node.Log);
    }

    [Fact]
    public async Task A_gateway_to_shards_closes_none_of_them()
    {
        await using var cluster = await LocalCluster.UpAsync(2);
        using var gateway = new LimitedProcess();
        Assert.Null(await gateway.StartGatewayAsync(SmallHeap, cluster.Resp(1)));
        await FillAsync(gateway);

        ReadTogether(gateway.RespPort, $"SET n 1\r\n{Gets}GET n\r\n", $"+OK\r\n{Values}$1\r\n1\r\n");
        ReadTogether(gateway.RespPort, MultiGet, $"*12\r\n{Values}");

        Assert.DoesNotContain("is closed", gateway.Log);
    }

    private static string ValueOf(string key) => new(key[0], 1_000_000);

    private static async Task FillAsync(LimitedProcess server)
    {
        foreach (var key in Keys)
        {
            Assert.Equal("OK", await server.CallAsync("SET", key, ValueOf(key)));
        }
    }

    /// <summary>All clients ask at once. They read in turns, and in small pieces, which is slower than a server.</summary>
    private static void ReadTogether(int port, string request, string reply)
    {
        var (expected, buffer) = (Encoding.ASCII.GetBytes(reply), new byte[BytesPerRead]);
        var received = Enumerable.Range(0, Readers)
            .ToDictionary(_ => new Socket(SocketType.Stream, ProtocolType.Tcp), _ => 0);
        try
        {
            foreach (var client in received.Keys)
            {
                client.Connect(IPAddress.Loopback, port);
                client.Send(Encoding.ASCII.GetBytes(request));
            }

            while (received.Keys.Where(client => received[client] < expected.Length).ToList() is [_, ..] ready)
            {
                Socket.Select(ready, null, null, LimitedProcess.Deadline);
                Assert.NotEmpty(ready);
                foreach (var client in ready)
                {
                    var count = client.Receive(buffer);
                    Assert.True(count > 0, $"a client was closed after {received[client]} bytes");
                    Assert.True(expected.AsSpan(received[client]).StartsWith(buffer.AsSpan(0, count)), "wrong reply");
                    received[client] += count;
                }
            }
        }
        finally
        {
            received.Keys.ToList().ForEach(client => client.Dispose());
        }
    }
}
