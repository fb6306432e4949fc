using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>One byte flips in each kind of file that a node has, one kind at a time.</summary>
/// <remarks>Each mode has a class, so that they run side by side.</remarks>
public abstract class FlippedByteTests(string ack, ITestOutputHelper output)
{
    /// <summary>The files that stop a start, and what the error must say to move aside: the manual's table.</summary>
    private static readonly (string File, string Advice, string Aside)[] Remedies =
    [
        ("hlc-ts", "delete it", "hlc-ts"),
        ("hlc", "delete it", "hlc"),
        ("founding-vote", "delete the file", "founding-vote"),
        ("wal/hints-ts/", "move 'wal/hints-ts' out", "wal/hints-ts"),
        ("wal/hints/", "move 'wal/hints' out", "wal/hints"),
        ("identity", "new, empty data_dir", ""),
        ("wal/raft/", "new, empty data_dir", ""),
    ];

    /// <summary>The short form of the next test: one file to delete, and one that costs the whole directory.</summary>
    [Fact]
    public async Task The_remedy_that_a_refused_start_names_works()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, AckModes.Flags(ack));
        var ledger = await FoundAsync(nodes, nodes.All);
        foreach (var file in (string[])["hlc", "identity"])
        {
            await nodes[0].StopAsync();
            RestartTests.Damage(nodes[0], "", file);

            Assert.StartsWith("refused", await RepairAsync(nodes[0], file, ledger), StringComparison.Ordinal);

            await AwaitWellAsync(nodes, ledger);
        }
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_node_repairs_itself_or_says_what_to_do_and_nothing_is_lost()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, AckModes.Flags(ack));
        var ledger = await FoundAsync(nodes, nodes.All);
        var (node, done) = (nodes[0], new HashSet<string>());
        while (true)
        {
            await StopWithDataAsync(nodes, ledger, withHints: NextFile(node, done) is null || done.Count == 0);
            if (NextFile(node, done) is not { } file)
            {
                break;
            }

            done.Add(KindOf(file));
            RestartTests.Damage(node, Path.GetDirectoryName(file)!, Path.GetFileName(file));
            output.WriteLine($"{file}: {await RepairAsync(node, file, ledger)}");

            await AwaitWellAsync(nodes, ledger);
        }

        Assert.Superset(
            new HashSet<string>
            {
                "identity", "topology", "hlc", "hlc-ts", "wal/raft/N-N/N.wal", "wal/kv/N.wal", "db/kv/dump.rdb",
                "wal/assertions/N.wal", "db/assertions/N.sst", "wal/ts/N.wal", "db/ts/N.sst", "wal/hints-ts/N/N.wal",
            },
            done);
    }

    /// <summary>A fourth node keeps hints of claims while two of their three owners are down.</summary>
    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Damaged_hints_of_claims_can_be_moved_aside()
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3, AckModes.Flags(ack));
        var ledger = await FoundAsync(nodes, nodes.All);
        var topology = await nodes[0].TopologyAsync();
        var byRanges = topology.Nodes.OrderBy(each => topology.Ranges.Ranges.Count(range => range.IsOwnedBy(each.Id)))
            .Select(each => nodes.All.Single(node => node.Port == each.Endpoints.RespPort)).ToList();
        var (node, writer, absent) = (byRanges[0], byRanges[1], byRanges[2..]);
        absent.ForEach(each => each.Dispose());
        var log = await Eventually.See("hints", "a log of them", async () =>
        {
            await ledger.WriteClaimAsync(writer);
            return new DirectoryInfo(Path.Combine(node.Data, "wal/hints"))
                .GetFiles("*.wal", SearchOption.AllDirectories)
                .FirstOrDefault(file => File.ReadAllBytes(file.FullName).Count(value => value != 0) > 1000);
        }, file => file is not null, Deadline);
        node.Dispose();
        await StartAsync(absent);
        RestartTests.Damage(node, log!.DirectoryName!, log.Name);

        Assert.StartsWith("refused", await RepairAsync(node, Path.GetRelativePath(node.Data, log.FullName), ledger));

        await AwaitWellAsync(nodes, ledger);
    }

    private static string KindOf(string file) => Regex.Replace(file, @"\b[0-9a-f]*\d[0-9a-f]*\b", "N");

    /// <summary>The largest file of a kind that was not tried. Hints are first, before they are delivered.</summary>
    private static string? NextFile(SeededNode node, HashSet<string> done) =>
        new DirectoryInfo(node.Data).GetFiles("*", SearchOption.AllDirectories).Where(file => file.Length > 0)
            .OrderByDescending(file => file.Length).Select(file => Path.GetRelativePath(node.Data, file.FullName))
            .Where(file => !Regex.IsMatch(file, @"^damaged/|\.tmp$|/LOG") && !done.Contains(KindOf(file)))
            .OrderBy(file => !file.StartsWith("wal/hints", StringComparison.Ordinal)).FirstOrDefault();

    /// <summary>Kills the first node as the primary, with fresh records in its logs. The others stay up.</summary>
    private static async Task StopWithDataAsync(SeededNodes nodes, Ledger ledger, bool withHints)
    {
        var (node, absent) = (nodes[0], nodes[1]);
        if (withHints)
        {
            await node.StopAsync(); // This flushes its stores into tables.
            await StartAsync(node);
            await AwaitWellAsync(nodes, ledger);
            Assert.Equal("OK", await RespCall.LocalAsync(node.Port, "SAVE"));
        }

        await Eventually.See("the primary", "the first node", async () =>
            (await nodes.ShardsAsync(1))[0][0] == node
            || (await node.ClusterAsync("failover", node.Address)).ExitCode == 0,
            isSo => isSo, Deadline);
        if (withHints)
        {
            await absent.StopAsync();
        }

        for (var i = 0; i < 20; i++)
        {
            await Eventually.Equals("a write", "", () => ledger.WriteAsync(node), Deadline);
        }

        node.Dispose();
        await StartAsync(withHints ? [absent] : []);
    }

    /// <summary>Starts the node, does what it asks for, and returns what happened.</summary>
    private static async Task<string> RepairAsync(SeededNode node, string file, Ledger ledger)
    {
        node.Start();
        await Eventually.See("the start", "an end", () => Task.FromResult(node.Log),
            log => node.HasExited || log.Contains("ready:", StringComparison.Ordinal), 2 * Deadline);
        if (node.HasExited)
        {
            node.Dispose();
            var remedy = Array.Find(Remedies, each => file.StartsWith(each.File, StringComparison.Ordinal));
            Assert.True(remedy.File is not null, $"{file} stops the node: {node.Log}");
            Assert.True(node.Log.Contains(file) && node.Log.Contains(remedy.Advice), $"{file}: {node.Log}");
            Assert.DoesNotContain("from a copy", node.Log, StringComparison.Ordinal);
            Directory.Move(Path.Combine(node.Data, remedy.Aside), $"{node.Data}-{Path.GetRandomFileName()}");
            await StartAsync(node);
            return $"refused, {remedy.Advice}";
        }

        var (_, reasons) = await Eventually.See("reads", "an answer, or damage", async () =>
            (Lack: await ledger.LackAsync(node), Reasons: (await NodeCalls.GetAsync($"{node.Api}/readyz")).Body),
            seen => seen.Lack.Length == 0 || seen.Reasons.Contains("restart this node"), Deadline);
        if (!reasons.Contains("restart this node"))
        {
            return node.Log.Contains("damaged/") ? "fetched again" : "no effect";
        }

        await node.StopAsync();
        await StartAsync(node);
        return "fetched again after a restart";
    }

    public sealed class Durable(ITestOutputHelper output) : FlippedByteTests(AckModes.Default, output);

    [Trait(Soak.Trait, Soak.Only)]
    public sealed class Received(ITestOutputHelper output) : FlippedByteTests(AckModes.Received, output);
}
