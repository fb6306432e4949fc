using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>Large writes of points at a node with a heap limit.</summary>
public sealed class LargeBodyTests
{
    private const string Heap = "export DOTNET_GCHeapHardLimit=0x18000000"; // 384 MiB, as in a container of 512 MiB

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_buffers_of_earlier_writes_do_not_fill_the_heap()
    {
        using var node = new LimitedProcess();
        var url = await StartAsync(node);
        var text = new string('x', 1000);
        string[] lines = [.. Enumerable.Range(0, 20_000).Select(n => $"m,h={n % 10} s=\"{text}\" {n}")];
        string[] bodies = [.. Enumerable.Range(1, 4).Select(part => string.Join('\n', lines[..(5000 * part)]))];

        for (var round = 0; round < 80; round++)
        {
            Assert.Equal((204, ""), await NodeCalls.PostAsync($"{url}/write?db=d", bodies[round % bodies.Length]));
        }

        Assert.Contains(",20000]", (await NodeCalls.GetAsync($"{url}/query?db=d&q=SELECT+count(s)+FROM+m")).Body);
    }

    [Fact]
    public async Task A_body_that_the_heap_cannot_hold_is_refused_and_takes_nothing_from_later_ones()
    {
        using var node = new LimitedProcess();
        var url = await StartAsync(node, "--max-body-size", "256mb", "--max-body-memory", "1024mb");
        var head = $"POST /write?db=d HTTP/1.1\r\nHost: localhost\r\nContent-Length: {256 << 20}\r\n\r\n";

        for (var attempt = 0; attempt < 2; attempt++) // Each takes a buffer of 512 MiB, which is half of the budget.
        {
            using var client = new TcpClient("127.0.0.1", node.PointPort);
            using var answer = new StreamReader(client.GetStream());
            client.GetStream().Write(Encoding.ASCII.GetBytes(head));
            var status = await answer.ReadLineAsync(TestContext.Current.CancellationToken);
            Assert.Equal("HTTP/1.1 413 Payload Too Large", status);
        }

        Assert.Equal((204, ""), await NodeCalls.PostAsync($"{url}/write?db=d", "m v=1"));
    }

    private static async Task<string> StartAsync(LimitedProcess node, params string[] options)
    {
        Assert.Null(await node.StartNodeAsync(Heap, options));
        await node.LogsAsync("ready:");
        var url = $"http://127.0.0.1:{node.PointPort}";
        Assert.Equal(200, (await NodeCalls.PostAsync($"{url}/query?q=CREATE+DATABASE+d", "")).Status);
        return url;
    }
}
