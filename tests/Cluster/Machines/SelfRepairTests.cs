using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Files are deleted or damaged, and no operator helps.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
public sealed class SelfRepairTests
{
    [Theory]
    [MemberData(nameof(Sizes), MemberType = typeof(Health))]
    public async Task A_snapshot_without_its_WAL_is_damage_and_no_import(int size)
    {
        using var nodes = OfSize(size);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        var holders = await HoldersAsync(nodes);
        var node = holders[1];
        Assert.Equal("OK", await node.CallAsync("SET", "{k}deleted", "1"));
        await Eventually.See("a snapshot", "with the key", SaveAsync, saved => saved, Deadline);
        await node.StopAsync();
        await Eventually.Equals("DEL", "1", () => holders[0].CallAsync("DEL", "{k}deleted"), Deadline);
        node.Files("wal/kv", "*").ForEach(File.Delete);

        await StartAsync(node);

        Assert.Empty(node.Files("db/kv", "*import*"));
        await AwaitWellAsync(nodes, await Ledger.OpenAsync(nodes.All));
        Assert.Equal("0", await node.CallAsync("EXISTS", "{k}deleted"));

        await node.StopAsync();
        File.Delete(Path.Combine(node.Data, "identity"));
        node.Start();
        await Eventually.True("a remedy", () => node.Log.Contains("with a new, empty data_dir"), Deadline);

        async Task<bool> SaveAsync()
        {
            await Task.WhenAll(node.MemberPorts.Append(node.Port).Select(port => RespCall.LocalAsync(port, "SAVE")));
            return node.Files("db/kv", "dump.rdb").Exists(path => File.ReadAllText(path).Contains("{k}deleted"));
        }
    }

    [Theory]
    [MemberData(nameof(Sizes), MemberType = typeof(Health))]
    public async Task A_running_node_refills_deleted_WALs_unless_the_others_have_lost_theirs_too(int size)
    {
        using var nodes = OfSize(size);
        var ledger = await FoundAsync(nodes, nodes.All);
        var node = (await HoldersAsync(nodes))[0];

        Directory.Delete(Path.Combine(node.Data, "wal"), recursive: true);

        await ledger.WriteDuringAsync(node.LogsAsync("store of points to"), [.. nodes.All.Except([node])]);
        await AwaitWellAsync(nodes, ledger);

        nodes.All.ForEach(each => Directory.Delete(Path.Combine(each.Data, "wal"), recursive: true));

        await Task.WhenAll(nodes.All.Select(each => each.LogsAsync("another node has damage too")));
        await AwaitFindingAsync(node, "store-damaged");
        await ledger.AwaitWholeAsync(nodes.All);
    }

    [Fact]
    public async Task The_scrub_finds_damage_that_no_read_has_met()
    {
        using var nodes = OfSize(3);
        var ledger = await FoundAsync(nodes, nodes.All);
        var node = nodes[2];
        await FlushColdPointsAsync(node);
        await AwaitWellAsync(nodes, ledger);
        Assert.Equal("OK", await RespCall.LocalAsync(node.Port, "SAVE"));

        DataFiles.Flip(node.Files("db/kv", "dump.rdb")[0]);
        DataFiles.Flip(node.Files("wal/assertions", "*.wal").Order().First());
        DataFiles.Flip(LargestTable(node));

        await Eventually.True(
            "both stores are replaced",
            () => node.Log.Contains("store of claims to") && node.Log.Contains("store of points to"),
            3 * Deadline);
        await AwaitWellAsync(nodes, ledger);
        Assert.Contains("dump.rdb", node.Log);
        Assert.Contains(",20000]]", (await node.QueryAsync("SELECT count(v) FROM cold")).Body);
    }

    [Fact]
    public async Task An_unreadable_table_is_replaced_although_another_node_has_damage_in_another_model()
    {
        using var nodes = OfSize(3);
        var (node, other) = (nodes[2], nodes[1]);
        await BadSectors.InstallAsync(nodes, node);
        var ledger = await FoundAsync(nodes, nodes.All);
        await FlushColdPointsAsync(node);

        await Eventually.See("a read of the spoiled table", "500", ReadSpoiledAsync, status => status == 500, Deadline);
        Directory.Delete(Path.Combine(other.Data, "wal/assertions"), recursive: true);

        await Task.WhenAll(node.LogsAsync("store of points to"), other.LogsAsync("store of claims to"));
        await AwaitWellAsync(nodes, ledger);
        Assert.Contains(",20000]]", (await node.QueryAsync("SELECT count(v) FROM cold")).Body);

        // Work in the background may have read the table into the cache since the start. Another start empties that.
        async Task<int> ReadSpoiledAsync()
        {
            await AwaitWellAsync(nodes, ledger);
            var table = LargestTable(node);
            await BadSectors.SpoilAsync(table);
            var query = "SELECT+count(distinct(v))+FROM+cold";
            var read = await NodeCalls.GetAsync($"{node.Influx}/query?db=d&local=true&q={query}");
            if (read.Status != 500)
            {
                Assert.Contains(",20000]]", read.Body);
                await BadSectors.MendAsync(table);
                await node.StopAsync();
                await StartAsync(node);
            }

            return read.Status;
        }
    }

    [Fact]
    public async Task Empty_nodes_that_met_the_survivor_before_its_recovery_join_it_afterwards()
    {
        using var nodes = OfSize(3);
        var ledger = await FoundAsync(nodes, nodes.All);
        var holders = await HoldersAsync(nodes);
        var (survivor, lost) = (holders[0], holders[1..]);
        await ledger.LackAsync(survivor);
        lost.ForEach(node => node.Destroy());
        lost.ForEach(node => node.Start());
        await Eventually.True("both have offered to join", () => lost.TrueForAll(HasOffer), Deadline);
        await survivor.StopAsync();

        (await Tool.TrefoilAsync("cluster", "recover", "--unsafe", "--data-dir", survivor.Data)).Ok();
        await StartAsync(survivor);

        await AwaitWellAsync(nodes, ledger);
    }

    /// <summary>A restart leaves them in a table, and in no cache.</summary>
    private static async Task FlushColdPointsAsync(SeededNode node)
    {
        var random = new Prng(1);
        var points = Enumerable.Range(0, 20_000).Select(n => $"cold v=\"{random.Next():x}{random.Next():x}\" {n}\n");
        await NodeCalls.PostAsync($"{node.Influx}/write?db=d&consistency=all", string.Concat(points));
        await node.StopAsync();
        await StartAsync(node);
    }

    private static string LargestTable(SeededNode node) =>
        node.Files("db/ts", "*.sst").MaxBy(path => new FileInfo(path).Length)!;

    private static bool HasOffer(SeededNode node) =>
        AtomicFile.Read(new FileDisk(node.Data), "identity") is AtomicFileResult.Found file
        && Identity.Decode(file.Content.Span)?.Offer is not null;
}
