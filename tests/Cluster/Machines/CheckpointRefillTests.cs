using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>A wiped node copies a peer's files, and repair brings what has changed since.</summary>
public sealed class CheckpointRefillTests
{
    private const int TextBytes = 30_000, PerWrite = 100;

    /// <summary>
    /// So many texts make a store that is worth copying, and the larger number one whose copy can be paused.
    /// </summary>
    private const int Few = 1400, Many = 4000;

    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    private const string Secret = "q7Zk2Wx9Vb4Nm6Lp";

    [Fact]
    public async Task It_becomes_a_full_copy_that_outlives_a_peer()
    {
        using var nodes = await LoadAsync(Few);

        await WipeAsync(nodes[2]);
        await nodes[2].LogsAsync("ready:");

        Assert.Contains("copied the claims of", nodes[2].Log, StringComparison.Ordinal);
        Assert.Contains("copied the points of", nodes[2].Log, StringComparison.Ordinal);
        await AssertWholeAsync(nodes, claims: Few + 1, points: Few);
    }

    [Theory]
    [InlineData("assertions", "receiver")]
    [InlineData("assertions", "source")]
    [InlineData("ts", "receiver")]
    [InlineData("ts", "source")]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_kill_during_the_copy_leaves_nothing_behind(string store, string victim)
    {
        using var nodes = await LoadAsync(Many);
        await PauseCopyAsync(nodes[2], store);
        var killed = victim == "receiver" ? nodes[2] : nodes.All.Single(node => Has(node, $"{store}.checkpoint"));

        killed.Dispose();
        await (killed == nodes[2] ? Task.CompletedTask : nodes[2].SignalAsync("-CONT"));
        await StartAsync(killed);
        await nodes[2].LogsAsync("ready:");

        Assert.False(Has(nodes[2], $"{store}.incoming"));
        await Eventually.True(
            "no checkpoint", () => !nodes.All.Any(node => Has(node, $"{store}.checkpoint")), Deadline);
        await AssertWholeAsync(nodes, claims: Many + 1, points: Many);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task An_erasure_during_the_copy_reaches_every_file()
    {
        using var nodes = await LoadAsync(Many);
        await PauseCopyAsync(nodes[2], "assertions");
        Assert.Contains(nodes.All, HasSecret);

        await EraseAsync(nodes[0]);
        Assert.DoesNotContain(nodes.All[..2], HasSecret);
        await nodes[2].SignalAsync("-CONT");
        await nodes[2].LogsAsync("ready:");
        await nodes.AwaitCopiesAsync();
        (await EraseAsync(nodes[0])).Ok();

        Assert.DoesNotContain(nodes.All, HasSecret);
        await AssertWholeAsync(nodes, claims: Many, points: Many);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Points_that_are_dropped_during_the_copy_do_not_return()
    {
        using var nodes = await LoadAsync(Many);
        await PauseCopyAsync(nodes[2], "ts");

        await Eventually.See(
            "the metrics", "missing copies", () => NodeCalls.GetAsync($"{nodes[0].Api}/metrics"),
            answer => Regex.IsMatch(answer.Body, """under_replicated_ranges\{.*"timeseries".*\} 16"""), Deadline);
        await AskAsync(nodes[0], "DROP SERIES FROM m WHERE part = '0'", """{"statement_id":0}""");
        await nodes[2].SignalAsync("-CONT");
        await nodes[2].LogsAsync("copied the points of");

        await AssertWholeAsync(nodes, claims: Many + 1, points: Many - PerWrite);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_disk_without_room_keeps_no_part_of_a_copy()
    {
        using var nodes = await LoadAsync(Few);
        nodes[2].Flags = ["--disk-reserve", "1000000gb"];

        await WipeAsync(nodes[2]);
        await nodes[2].LogsAsync("this node's disk has too little room");
        await Eventually.True("the store is open", () => Has(nodes[2], "assertions"), Deadline);

        Assert.False(Has(nodes[2], "assertions.incoming"));
        nodes[2].Dispose();
        nodes[2].Flags = [];
        await StartAsync(nodes[2]);
        await AssertWholeAsync(nodes, claims: Few + 1, points: Few);
    }

    private static string Claim(string subject, string text) =>
        $$"""{"subject":"{{subject}}","predicate":"is","object":{"Text":"{{text}}"},"confidence":1}""";

    private static bool Has(SeededNode node, string directory) => Directory.Exists($"{node.Data}/db/{directory}");

    private static bool HasSecret(SeededNode node) =>
        Directory.GetFiles(node.Data, "*.sst", SearchOption.AllDirectories).Where(File.Exists)
            .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.ASCII.GetBytes(Secret)) >= 0);

    private static Task<ToolResult> EraseAsync(SeededNode node) =>
        Tool.RunLongAsync(Tool.Trefoil, ["assert", "erase", "--subject", "person", "--url", node.Api]);

    private static async Task<SeededNodes> LoadAsync(int texts)
    {
        var (nodes, random) = (new SeededNodes("start", 3, seeds: 3), new Random(1));
        try
        {
            await StartAsync(nodes.All);
            await nodes.AwaitCopiesAsync();
            await AskAsync(nodes[0], "CREATE DATABASE d", """{"statement_id":0}""");
            await PostAsync($"{nodes[0].Api}/v1/assertions?ack=all", Claim("person", Text() + Secret));
            for (var part = 0; part < texts / PerWrite; part++)
            {
                var numbers = Enumerable.Range(part * PerWrite, PerWrite).ToList();
                var claims = string.Join('\n', numbers.Select(n => Claim($"s/{n}", Text())));
                var points = string.Join('\n', numbers.Select(n => $"m,part={part} v=1,text=\"{Text()}\" {n}"));
                await PostAsync($"{nodes[0].Api}/v1/assertions:batch?ack=all", claims);
                await PostAsync($"{nodes[0].Influx}/write?db=d&consistency=all", points);
            }

            await Eventually.True(
                "flushed stores", () => nodes.All.All(node => IsLarge(node, "assertions") && IsLarge(node, "ts")),
                Deadline);
            return nodes;
        }
        catch
        {
            nodes.Dispose();
            throw;
        }

        string Text() => random.GetString(Letters, TextBytes);

        static bool IsLarge(SeededNode node, string store) => new DirectoryInfo($"{node.Data}/db/{store}")
            .GetFiles("*.sst").Sum(file => file.Exists ? file.Length : 0) > 34 << 20;
    }

    private static Task WipeAsync(SeededNode node)
    {
        node.Destroy();
        node.Start();
        return node.LogsAsync("copying the claims of");
    }

    private static async Task PauseCopyAsync(SeededNode node, string store)
    {
        await WipeAsync(node);
        await Eventually.True("the copy has begun", () => Has(node, $"{store}.incoming"), Deadline);
        await node.SignalAsync("-STOP");
        Assert.False(Has(node, store), "The copy ended before it could be paused.");
    }

    /// <summary>The wiped node has everything itself, and makes a quorum with one other.</summary>
    private static async Task AssertWholeAsync(SeededNodes nodes, int claims, int points)
    {
        await nodes.AwaitCopiesAsync();
        (await nodes[0].ClusterAsync("check", "--wait")).Ok();
        nodes[0].Destroy();

        var metrics = (await NodeCalls.GetAsync($"{nodes[2].Api}/metrics")).Body;
        Assert.Contains($"trefoil_assertions_claims {claims}\n", metrics, StringComparison.Ordinal);
        await PostAsync($"{nodes[2].Influx}/write?db=d", "m,part=new v=1 1");
        await AskAsync(nodes[2], "SELECT count(v) FROM m", $",{points + 1}]");
        await PostAsync($"{nodes[2].Api}/v1/assertions", Claim("new", "x"));
        Assert.Contains("winner", (await NodeCalls.GetAsync($"{nodes[2].Api}/v1/query?subject=s/7")).Body);
    }

    private static async Task PostAsync(string url, string body) => await Eventually.See(
        url, "success", () => NodeCalls.PostAsync(url, body), answer => answer.Status is >= 200 and < 300, Deadline);

    private static async Task AskAsync(SeededNode node, string statement, string expected) => await Eventually.See(
        statement, expected, () => node.QueryAsync(statement),
        answer => answer.Body.Contains(expected, StringComparison.Ordinal), Deadline);
}
