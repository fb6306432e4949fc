using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>A node's store of claims changes its format or is replaced, and the feed misses nothing.</summary>
[Trait(Soak.Trait, Soak.Only)]
public sealed class ClaimStoreTests
{
    private const int PerWrite = 5000;

    [Fact]
    public async Task A_migration_that_is_killed_resumes_while_the_node_serves()
    {
        const int Claims = 150_000;
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--feature-level", "5");
        await LoadAsync(nodes, Claims);
        var node = nodes[2];
        (await Tool.RunLongAsync(Tool.Trefoil, ["assert", "erase", "--prefix", "s/7", "--url", node.Api])).Ok();
        var before = await FeedAsync(node, "since=0");
        var erased = Regex.Match(before, """event: redaction\ndata: .*?"id":"(\w+)""").Groups[1].Value;

        (await nodes[0].ClusterAsync("upgrade")).Ok();
        await PostAsync(node, Claim(Claims));
        Assert.StartsWith(before[..^100], await FeedAsync(node, "since=0"), StringComparison.Ordinal);
        node.Dispose();
        await StartAsync(node);
        await PostAsync(node, Claim(Claims + 1));

        await Task.WhenAll(nodes.All.Select(each => each.LogsAsync("records are in the compact format now")));
        var after = await FeedAsync(node, "since=0");
        Assert.StartsWith(before[..^100], after, StringComparison.Ordinal);
        Assert.Equal(Claims + 2, IdsIn(after).Count);
        Assert.Equal(410, (await NodeCalls.GetAsync($"{node.Api}/v1/assertions/{erased}")).Status);
        (await nodes[0].ClusterAsync("check", "--wait")).Ok();
    }

    [Fact]
    public async Task A_feed_resumes_at_a_node_whose_damaged_store_was_replaced()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await LoadAsync(nodes, PerWrite);
        var node = nodes[2];
        var first = await FeedAsync(node, $"position=start&limit={PerWrite / 2}");
        var position = Regex.Matches(first, "(?m)^id: (.+)$")[^1].Groups[1].Value;

        Directory.Delete(Path.Combine(node.Data, "wal/assertions"), recursive: true);
        await node.LogsAsync("store of claims to");
        await Eventually.See(
            "the new store", "all claims", () => NodeCalls.GetAsync($"{node.Api}/metrics"),
            answer => answer.Body.Contains($"trefoil_assertions_claims {PerWrite}\n", StringComparison.Ordinal), Deadline);
        await nodes.AwaitCopiesAsync();
        (await node.ClusterAsync("check", "--wait")).Ok();

        Assert.Equal(PerWrite, IdsIn(first + await FeedAsync(node, $"position={position}")).Count);
    }

    private static string Claim(int n) =>
        $$"""{"subject":"s/{{n % 100}}/{{n}}","predicate":"is","object":{"Text":"x"},"confidence":1}""";

    private static HashSet<string> IdsIn(string events) =>
        [.. Regex.Matches(events, "\"id\":\"(\\w{64})\"").Select(match => match.Groups[1].Value)];

    private static async Task LoadAsync(SeededNodes nodes, int claims)
    {
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        foreach (var numbers in Enumerable.Range(0, claims).Chunk(PerWrite))
        {
            await PostAsync(nodes[0], string.Join('\n', numbers.Select(Claim)));
        }
    }

    private static async Task PostAsync(SeededNode node, string lines) => await Eventually.See(
        "a batch", "stored", () => NodeCalls.PostAsync($"{node.Api}/v1/assertions:batch?ack=all", lines),
        answer => answer.Status == 200 && !answer.Body.Contains("\"status\":5", StringComparison.Ordinal), Deadline);

    private static async Task<string> FeedAsync(SeededNode node, string query)
    {
        var answer = await NodeCalls.GetAsync($"{node.Api}/v1/feed?follow=false&{query}");
        Assert.Equal(200, answer.Status);
        return answer.Body;
    }
}
