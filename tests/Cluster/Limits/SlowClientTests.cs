using System.Globalization;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>Clients that do not read, beside others that must notice nothing.</summary>
public sealed class SlowClientTests
{
    private const int Stalled = 40;
    private const int Messages = 600;
    private const string OwnLimit = "is closed: it has exceeded its output limit";
    private const string TotalBound = "is closed: the unread output of all clients has reached its bound";

    [Fact]
    public async Task Stalled_clients_of_a_primary_or_a_relay_cost_no_other_client_an_error()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(node => node.Variables["DOTNET_GCHeapHardLimit"] = "0x30000000"); // 768 MiB
        await SeededNodes.StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (primary, relay) = (shard[0], shard[1]);

        foreach (var (node, closed) in new[] { (primary, Stalled), (relay, 2 * Stalled) })
        {
            using var subscribers = new StalledClients(node.Port, Subscribe);
            Publish(node.Port);
            Assert.DoesNotContain("OutOfMemory", primary.Log);
            await Eventually.True("logged", () => primary.Log.Split(OwnLimit).Length - 1 == closed, SeededNodes.Deadline);
            var statistics = await RespCall.RunAsync(primary.Port, "INFO", "stats");
            Assert.Contains($"client_output_buffer_limit_disconnections:{closed}\r", statistics);
            ShowPeak(primary.Pid);
        }

        Assert.Equal("OK", await RespCall.RunAsync(primary.Port, "SET", "large", new string('v', 1_000_000)));
        using var readers = new StalledClients(relay.Port, client => Ask(client, [["MGET", .. Times(25, "large")]]));
        await primary.LogsAsync(TotalBound);
        AssertServes(relay.Port);
        Assert.DoesNotContain("evicted_clients:0\r", await RespCall.RunAsync(primary.Port, "INFO", "stats"));
        Assert.All(nodes.All, node => Assert.DoesNotContain("OutOfMemory", node.Log));
        ShowPeak(primary.Pid);
    }

    [Fact]
    public async Task Stalled_clients_of_a_gateway_to_shards_cost_no_other_client_an_error()
    {
        await using var cluster = await LocalCluster.UpAsync(2);
        using var gateway = new LimitedProcess();
        Assert.Null(await gateway.StartGatewayAsync("export DOTNET_GCHeapHardLimit=0x10000000", cluster.Resp(1)));

        using (new StalledClients(gateway.RespPort, Subscribe))
        {
            Publish(gateway.RespPort);
            await gateway.LogsAsync("of its messages are unread");
            Assert.DoesNotContain(TotalBound, gateway.Log); // Forty copies of the messages would have reached it.
        }

        Assert.Equal("OK", await gateway.CallAsync("SET", "large", new string('v', 1_000_000)));
        using var readers = new StalledClients(
            gateway.RespPort, client => Ask(client, Times(15, new[] { "GET", "large" })));
        await gateway.LogsAsync(TotalBound);
        AssertServes(gateway.RespPort);
        Assert.DoesNotContain("OutOfMemory", gateway.Log);
    }

    private static void Subscribe(RawConnection client) => client.Call("SUBSCRIBE", "c");

    private static void Ask(RawConnection client, IEnumerable<string[]> commands) =>
        client.Send(commands.Select(words => words.Select(Encoding.ASCII.GetBytes).ToArray()));

    private static IEnumerable<T> Times<T>(int count, T item) => Enumerable.Repeat(item, count);

    private static string Text(byte[] reply) => Encoding.ASCII.GetString(reply);

    /// <summary>One subscriber reads each message, and another client writes after each.</summary>
    private static void Publish(int port)
    {
        using RawConnection publisher = new(port), prompt = new(port), writer = new(port);
        Subscribe(prompt);
        writer.Call("DEL", "n");
        for (var i = 1; i <= Messages; i++)
        {
            var message = $"{i}".PadRight(100_000, 'm');
            Assert.StartsWith(":", Text(publisher.Call("PUBLISH", "c", message)));
            Assert.Equal($"*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$100000\r\n{message}\r\n", Text(prompt.ReadReply()));
            Assert.Equal($":{i}\r\n", Text(writer.Call("INCR", "n")));
        }
    }

    private static void AssertServes(int port)
    {
        using var client = new RawConnection(port);
        for (var i = 1; i <= 20; i++)
        {
            Assert.Equal($":{i}\r\n", Text(client.Call("INCR", "served")));
            Assert.StartsWith("$1000000\r\n", Text(client.Call("GET", "large")));
        }

        // A read that waits for room must not see the write behind it.
        Ask(client, [["GET", "large"], ["GET", "large"], ["GET", "served"], ["INCR", "served"]]);
        Assert.Equal((1_000_012, 1_000_012), (client.ReadReply().Length, client.ReadReply().Length));
        Assert.Equal("$2\r\n20\r\n:21\r\n", Text(client.ReadReply()) + Text(client.ReadReply()));
    }

    private static void ShowPeak(int pid) => TestContext.Current.TestOutputHelper?.WriteLine(
        File.ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/status"))
            .Single(line => line.StartsWith("VmHWM", StringComparison.Ordinal)));

    /// <summary>Clients that each do something and then read no more.</summary>
    private sealed class StalledClients : IDisposable
    {
        private readonly List<RawConnection> _clients;

        public StalledClients(int port, Action<RawConnection> begin)
        {
            _clients = [.. Enumerable.Range(0, Stalled).Select(_ => new RawConnection(port))];
            _clients.ForEach(begin);
        }

        public void Dispose() => _clients.ForEach(client => client.Dispose());
    }
}
