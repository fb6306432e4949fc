using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>A machine returns with less than it has acknowledged, or twice.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
public sealed class OldDirectoryTests
{
    public static TheoryData<int, bool> Cases => new MatrixTheoryData<int, bool>(Soak.IsOn ? [3, 5] : [3], [false, true]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task The_intact_copy_keeps_what_it_must_discard_and_reports_it(int size, bool isRolledBack)
    {
        using var nodes = OfSize(size);
        var ledger = await FoundAsync(nodes, nodes.All);
        var holders = await HoldersAsync(nodes);
        var (primary, intact, absent) = (holders[0], holders[1], holders[2]);
        string[] keys = [.. Enumerable.Range(0, 200).Select(n => $"{{k}}key{n}")];
        await absent.StopAsync();
        await Eventually.See("the replica sets", "without the absent node", primary.TopologyAsync,
            topology => topology.Shards.Count(shard => shard.ReplicaSet.Count == 2) == size - 2, Deadline);
        await WriteAsync(primary, keys[..100]);
        await primary.CopyAsync($"{primary.Data}.old");
        await WriteAsync(primary, keys[100..]);
        nodes.All.ForEach(node => node.Dispose());
        if (isRolledBack)
        {
            primary.PutBack($"{primary.Data}.old");
        }

        primary.CutWalAt(keys[100]);
        await StartAsync(nodes.All.Except([intact]));
        await Eventually.Equals("a write", "OK", () => primary.CallAsync("SET", "{k}later", "1"), Deadline);
        await StartAsync(intact);

        Assert.Equal(1, (await AwaitFindingAsync(primary, $"writes-may-be-lost: {intact.Address}")).ExitCode);
        var kept = Assert.Single(intact.Files("discarded", "lost-*"));
        await Eventually.Equals("the keys", "200", RestoreAsync, Deadline);
        File.Delete(kept);
        await AwaitWellAsync(nodes, ledger);

        async Task<string> RestoreAsync()
        {
            var port = (await primary.TopologyAsync()).OwnerOf(Primitives.HashSlot.Of("k"u8))!.Endpoints.RespPort;
            await Tool.RunAsync("sh", "-c", $"redis-cli -p {port} --pipe < '{kept}'");
            return await primary.CallAsync(["EXISTS", .. keys]);
        }
    }

    /// <summary>The old directory and the absent node are a majority that knows only the old replica set.</summary>
    [Fact]
    public async Task A_loss_is_reported_too_if_the_old_directory_lacks_changes_of_the_topology()
    {
        using var nodes = OfSize(3);
        await FoundAsync(nodes, nodes.All);
        var holders = await HoldersAsync(nodes);
        var (primary, intact, absent) = (holders[0], holders[1], holders[2]);
        await primary.CopyAsync($"{primary.Data}.old");
        await absent.StopAsync();
        await WriteAsync(primary, [.. Enumerable.Range(0, 100).Select(n => $"key{n}")]);
        Assert.Equal("OK", await primary.CallAsync("CONFIG", "SET", "key-replace-after", "16"));
        await intact.StopAsync();
        primary.PutBack($"{primary.Data}.old");
        await StartAsync(primary, absent);
        await Eventually.Equals("a write", "OK", () => primary.CallAsync("SET", "later", "1"), Deadline);

        await StartAsync(intact);

        await AwaitFindingAsync(primary, $"writes-may-be-lost: {intact.Address}");
    }

    [Theory]
    [MemberData(nameof(Sizes), MemberType = typeof(Health))]
    public async Task An_original_stops_for_its_clone_and_takes_its_place_again(int size)
    {
        using var nodes = OfSize(size);
        using var elsewhere = new SeededNodes("start", 1, seeds: 0, size > 3 ? ["--shards", "auto"] : []);
        var ledger = await FoundAsync(nodes, nodes.All);
        var holders = await HoldersAsync(nodes);
        var (original, clone) = (holders[1], elsewhere[0]);
        await original.CopyAsync(clone.Data);
        await original.SignalAsync("-STOP");
        await StartAsync(clone);
        await ledger.AwaitWholeAsync(clone);

        await original.SignalAsync("-CONT");

        await Eventually.True("one of them ends", () => original.HasExited || clone.HasExited, Deadline);
        await Eventually.True("it says why", () => (original.Log + clone.Log).Contains("is already running at"), Deadline);
        clone.Dispose();
        original.Dispose();
        await StartAsync(original);
        await AwaitWellAsync(nodes, ledger);
    }

    /// <summary>Slowly enough for several heartbeats, by which a replica learns what is acknowledged.</summary>
    private static async Task WriteAsync(SeededNode node, string[] keys)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        foreach (var key in keys)
        {
            await Eventually.Equals(key, "OK", () => node.CallAsync("SET", key, "1"), Deadline);
            await pace.WaitForNextTickAsync();
        }
    }
}
