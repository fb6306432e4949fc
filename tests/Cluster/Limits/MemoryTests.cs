using System.Globalization;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Wire.Rdb;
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
        await node.LogsAsync("the heap is limited to ");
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
    public async Task A_small_request_for_a_value_beyond_the_limit_is_refused_and_removed_keys_are_released()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(Small, Options));
        using var client = new RawConnection(node.RespPort);
        client.Send([["RESTORE"u8.ToArray(), "list"u8.ToArray(), "0"u8.ToArray(), CompressedList(1000)]]);
        Assert.StartsWith("-OOM the result", Encoding.ASCII.GetString(client.ReadReply()), StringComparison.Ordinal);

        // One key in ten stays, so no slab becomes empty by itself. The others go in one command: if a pass of the
        // defragmenter came between them, the holes made after it might be too few to start another.
        var (keys, small) = (Enumerable.Range(0, 20_000), new string('x', 1000));
        Send(client, keys.Select(key => new[] { "SET", $"k{key}", small }));
        Send(client, [["DEL", .. keys.Where(key => key % 10 > 0).Select(key => $"k{key}")]]);
        await Eventually.See("purge", "less than 8 MiB", ResidentAsync, bytes => bytes < 8 << 20, TimeSpan.FromMinutes(1));
        Assert.Equal(2000, await CountAsync(node));
        Assert.Equal(small, await node.CallAsync("GET", "k19990"));

        async Task<long> ResidentAsync() => long.Parse(
            (await node.CallAsync("INFO", "memory")).Split("allocator_resident:")[1].Split('\r')[0],
            CultureInfo.InvariantCulture);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_memory_of_large_values_is_returned_after_they_are_deleted()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(":", Options));
        var before = node.UnreclaimableKiB;
        using var client = new RawConnection(node.RespPort);
        for (var i = 0; i < 3; i++)
        {
            client.Send([["SET"u8.ToArray(), "large"u8.ToArray(), new byte[100_000_000]]]);
            Assert.Equal("+OK\r\n"u8, client.ReadReply());
            Assert.True(client.Call(["GET", "large"]).Length > 100_000_000);
        }

        Assert.Equal("1", await node.CallAsync("DEL", "large"));

        await Eventually.See(
            "the node's growth in KiB", "less than 100 MiB", () => Task.FromResult(node.UnreclaimableKiB - before),
            growth => growth < 100 << 10, LimitedProcess.Deadline);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_union_beyond_the_limit_is_refused_while_it_grows()
    {
        using var node = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(Small, Options));
        using var client = new RawConnection(node.RespPort);

        // A member takes four bytes in a set of integers, and about fifty in a sorted set.
        string[] keys = [.. Enumerable.Range(0, 6000).Select(key => $"{{s}}{key}")];
        Send(client, keys.Select((key, at) =>
            Enumerable.Range(at * 500, 500).Select(member => $"{member}").Prepend(key).Prepend("SADD").ToArray()));
        var reply = client.Call(["ZUNION", $"{keys.Length}", .. keys]);
        Assert.StartsWith("-OOM the result", Encoding.ASCII.GetString(reply[..20]), StringComparison.Ordinal);
        Assert.Equal(keys.Length, await CountAsync(node));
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

    /// <summary>A DUMP payload of a list whose elements take 3 KB in LZF and 264 KB in memory.</summary>
    private static byte[] CompressedList(int elements)
    {
        byte[] lzf = [0, (byte)'x', .. Enumerable.Repeat<byte[]>([0xE0, 255, 0], 1000).SelectMany(run => run)];
        using var writer = new RdbWriter();
        writer.Byte(RdbType.List);
        writer.Count((ulong)elements);
        for (var i = 0; i < elements; i++)
        {
            writer.Byte(0xC3);
            writer.Count((ulong)lzf.Length);
            writer.Count(1 + (264 * 1000));
            writer.Raw(lzf);
        }

        DumpPayload.Seal(writer);
        return writer.Written.ToArray();
    }

    private static void Send(RawConnection client, IEnumerable<string[]> commands)
    {
        foreach (var batch in commands.Chunk(500))
        {
            client.Send(batch.Select(words => words.Select(Encoding.ASCII.GetBytes).ToArray()));
            Assert.All(batch, _ => Assert.NotEqual((byte)'-', client.ReadReply()[0]));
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
