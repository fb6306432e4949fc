using System.Security.Cryptography;
using System.Text.Json;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

[Interop]
public sealed class FullDiskTests
{
    /// <summary>The reserve is an eighth of the disk.</summary>
    private static readonly long DiskBytes = Soak.IsOn ? 2L << 30 : 512 << 20;

    private readonly List<string> _claims = [];
    private int _written;

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Each_model_fills_three_disks_and_after_a_deletion_all_take_writes_again()
    {
        await using var room = await MachineRoom.OpenAsync(DiskBytes, AckModes.Default);
        var (nodes, node) = (room.Nodes, room.Nodes[0]);
        using var gateway = await GatewayProcess.StartAsync(nodes.All.Select(each => each.Port));

        Assert.StartsWith("503 {\"error\":\"the disk is full", await FillAsync(() => WritePointsAsync(node)));
        await AssertFullAsync();
        Assert.Equal("OK", await node.CallAsync("SET", "small", "keys are refused last"));
        Assert.Contains($",{_written * 20}]", (await node.QueryAsync("SELECT count(v) FROM large")).Body);
        Assert.Equal(200, (await node.QueryAsync("DROP MEASUREMENT large")).Status);
        await Health.AwaitWellAsync(nodes, room.Ledger);

        Assert.Contains("\"code\":\"disk_full\"", await FillAsync(() => WriteClaimsAsync(node)));
        await AssertFullAsync();
        foreach (var ids in _claims.Chunk(32))
        {
            var answers = await Task.WhenAll(ids.Select(id => PostAsync($"{node.Api}/v1/admin/redact", $$"""{"id":"{{id}}"}""")));
            Assert.All(answers, answer => Assert.Equal(201, answer.Status));
        }

        await Health.AwaitWellAsync(nodes, room.Ledger);

        Assert.StartsWith("MISCONF The disk is full", await FillAsync(() => WriteKeyAsync(node)));
        await AssertFullAsync();
        var keys = Enumerable.Range(0, _written).Select(key => $"large{key}").ToArray();
        await Eventually.Equals("DEL", $"{keys.Length}", () => node.CallAsync(["DEL", .. keys]), Deadline);
        await Health.AwaitWellAsync(nodes, room.Ledger);

        async Task AssertFullAsync()
        {
            Assert.DoesNotContain(nodes.All, each => each.HasExited);
            foreach (var each in nodes.All)
            {
                await Eventually.Equals($"reads at {each.Port}", "", () => room.Ledger.LackAsync(each), Deadline);
            }

            var through = $"http://127.0.0.1:{gateway.HttpPort}";
            Assert.Equal(200, (await GetAsync($"{through}/v1/query?prefix=c/")).Status);
        }
    }

    [Fact]
    public async Task One_full_node_stops_nobody_and_catches_up_when_it_has_room()
    {
        await using var room = await MachineRoom.OpenAsync(DiskBytes, AckModes.Default);
        var shard = (await room.Nodes.ShardsAsync(1))[0];
        var (full, disk) = (shard[0], room.DiskOf(shard[0]));

        disk.LeaveFree(DiskBytes / 20);

        await Eventually.See("check", "the full disk", shard[1].PollCheckAsync,
            check => check.Output.Contains($"disk-full: {full.Address}: the disk has no room for new keys"), Deadline);
        await room.Ledger.AwaitWholeAsync(shard[1], shard[2]);
        for (var round = 0; round < 40; round++)
        {
            Assert.Null(await WriteKeyAsync(shard[1]));
            Assert.Null(await WritePointsAsync(shard[round % 3]));
            Assert.Equal("", await room.Ledger.WriteAsync(shard[2]));
        }

        await room.Ledger.AwaitWholeAsync(full);
        Assert.False(full.HasExited);
        disk.LeaveFree(long.MaxValue);
        await Health.AwaitWellAsync(room.Nodes, room.Ledger);
        shard[1].Dispose();
        await room.Ledger.AwaitWholeAsync(full);
    }

    [Fact]
    public async Task A_full_replica_takes_deletions_once_its_shard_needs_it()
    {
        await using var room = await MachineRoom.OpenAsync(DiskBytes, AckModes.Default);
        var shard = (await room.Nodes.ShardsAsync(1))[0];
        room.DiskOf(shard[2]).LeaveFree(DiskBytes / 20);
        await Eventually.Equals("the replica set", "2", async () =>
        {
            await shard[0].CallAsync("INCR", "counter");
            return $"{(await shard[0].TopologyAsync()).Shards.Max(each => each.ReplicaSet.Count)}";
        }, Deadline);

        await shard[1].StopAsync();

        await Eventually.Equals("DEL", "0", () => shard[0].CallAsync("DEL", "counter"), Deadline);
    }

    [Fact]
    public async Task A_snapshot_that_cannot_fit_is_refused_until_there_is_room()
    {
        await using var room = await MachineRoom.OpenAsync(DiskBytes, AckModes.Default);
        var shard = (await room.Nodes.ShardsAsync(1))[0];
        shard[2].Dispose();
        shard[2].Files("wal/kv", "*").ForEach(File.Delete);
        var value = Noise(1_000_000);
        foreach (var n in Enumerable.Range(0, 200))
        {
            await Eventually.Equals("SET", "OK", () => shard[0].CallAsync("SET", $"large{n % 40}", value), Deadline);
        }

        await Eventually.Equals("SAVE", "OK", () => shard[0].CallAsync("SAVE"), Deadline);

        room.DiskOf(shard[2]).LeaveFree(40 << 20);
        shard[2].Flags = [.. shard[2].Flags, "--disk-reserve", "8mb"];
        await StartAsync(shard[2]);

        await Health.AwaitFindingAsync(shard[0], "does not fit on its disk");
        room.DiskOf(shard[2]).LeaveFree(long.MaxValue);
        await Health.AwaitWellAsync(room.Nodes, room.Ledger);
    }

    private static string Noise(int length) => Convert.ToBase64String(RandomNumberGenerator.GetBytes(length / 4 * 3));

    /// <summary>Writes until one is refused, and returns the refusal.</summary>
    private async Task<string> FillAsync(Func<Task<string?>> write)
    {
        for (_written = 0; _written < DiskBytes >> 19;)
        {
            if (await write() is { } refusal)
            {
                return refusal;
            }
        }

        return "nothing was refused";
    }

    /// <summary>Each of these writes a megabyte, and returns the refusal or null.</summary>
    private async Task<string?> WritePointsAsync(SeededNode node)
    {
        var lines = Enumerable.Range(20 * _written, 20).Select(time => $"large v=\"{Noise(50_000)}\" {time}");
        var (status, body) = await PostAsync($"{node.Influx}/write?db=d", string.Join('\n', lines));
        return Count(status == 204 ? null : $"{status} {body}");
    }

    private async Task<string?> WriteClaimsAsync(SeededNode node)
    {
        var lines = Enumerable.Range(16 * _written, 16).Select(n =>
            $$"""{"subject":"large/{{n}}","predicate":"p","object":{"Text":"{{Noise(64_000)}}"},"confidence":1}""");
        var batch = string.Join('\n', lines);

        // If the other disks fill first, a write is stored here but lacks its copies. Clients repeat it.
        var (status, body) = await Eventually.See(
            "a batch", "its copies, or a refusal", () => PostAsync($"{node.Api}/v1/assertions:batch", batch),
            answer => !answer.Body.Contains("copies_missing"), Deadline);
        _claims.AddRange(status != 200 ? [] : body.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line).GetProperty("id").GetString()!));
        return Count(status == 200 ? null : $"{status} {body}");
    }

    private async Task<string?> WriteKeyAsync(SeededNode node) =>
        Count(await node.CallAsync("SET", $"large{_written}", Noise(1_000_000)) is not "OK" and var reply ? reply : null);

    private string? Count(string? refusal)
    {
        _written += refusal is null ? 1 : 0;
        return refusal;
    }
}
