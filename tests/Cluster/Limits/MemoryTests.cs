using System.Globalization;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>A node under a heap limit, which is how .NET applies a container's memory limit.</summary>
public sealed class MemoryTests
{
    private const int Keys = 3000;
    private const string Small = "export DOTNET_GCHeapHardLimit=0x8000000"; // 128 MiB, for 120 MB of values
    private static readonly byte[] Value = new byte[40_000];
    private static readonly string[] Options = [.. LimitedProcess.KeysOnly, "--appendfsync", "no"];

    [Fact]
    public async Task A_full_node_refuses_or_evicts_and_starts_again()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(Small, Options));

        var replies = Fill(node);
        Assert.StartsWith("-OOM ", replies[^1], StringComparison.Ordinal);
        Assert.Null(await node.StartNodeAsync(Small, [.. Options, "--maxmemory", "300mb"]));
        Assert.Equal(replies.Count(reply => reply == "+OK\r\n"), await CountAsync(node));
        await node.LogsAsync("maxmemory is lowered from 314572800 to ");

        Assert.Equal("OK", await node.CallAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru"));
        Assert.All(Fill(node), reply => Assert.Equal("+OK\r\n", reply));
        Assert.Null(await node.StartNodeAsync(Small, Options));
        Assert.InRange(await CountAsync(node), 1000, Keys / 2);
    }

    [Fact]
    public async Task Stored_keys_that_no_longer_fit_refuse_the_start_unless_they_may_be_evicted()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(":", Options));
        Assert.All(Fill(node), reply => Assert.Equal("+OK\r\n", reply));

        Assert.Equal(1, await node.StartNodeAsync(Small, Options));
        Assert.Contains("Raise the memory limit", node.Log, StringComparison.Ordinal);

        Assert.Null(await node.StartNodeAsync(Small, [.. Options, "--maxmemory-policy", "allkeys-lru"]));
        await node.LogsAsync("were evicted during recovery");
        Assert.InRange(await CountAsync(node), 400, Keys / 2);
        Assert.Equal("OK", await node.CallAsync("SET", "a", "1"));
    }

    [Fact]
    [Trait(Soak.Trait, "only")]
    public async Task Twenty_million_points_pass_through_a_container_of_512_mib()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync("export DOTNET_GCHeapHardLimit=0x18000000"));
        await node.LogsAsync("ready:");
        var (url, random) = ($"http://127.0.0.1:{node.PointPort}", new Trefoil.Primitives.Prng(1));
        Assert.Equal(200, (await NodeCalls.PostAsync($"{url}/query?q=CREATE+DATABASE+d", "")).Status);
        foreach (var batch in Enumerable.Range(0, 20_000_000).Chunk(5000))
        {
            var lines = batch.Select(n => $"cpu,host=h{n % 1000} a={random.Next()},b={random.Next()} {n / 1000}");
            Assert.Equal(204, (await NodeCalls.PostAsync($"{url}/write?db=d&precision=s", string.Join('\n', lines))).Status);
            Assert.InRange(node.UnreclaimableKiB, 1, 512 << 10);
        }
    }

    private static List<string> Fill(LimitedProcess node)
    {
        using var client = new RawConnection(node.RespPort);
        var replies = new List<string>();
        foreach (var batch in Enumerable.Range(0, Keys).Chunk(100))
        {
            client.Send(batch.Select(key => new[] { "SET"u8.ToArray(), Encoding.ASCII.GetBytes($"k{key}"), Value }));
            replies.AddRange(batch.Select(_ => Encoding.ASCII.GetString(client.ReadReply())));
        }

        return replies;
    }

    private static async Task<int> CountAsync(LimitedProcess node) =>
        int.Parse(await node.CallAsync("DBSIZE"), CultureInfo.InvariantCulture);
}
