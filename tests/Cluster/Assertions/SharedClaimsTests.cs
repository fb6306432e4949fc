using System.Net;
using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>What three processes promise about the assertions that they share. One cluster for all of it: first each node keeps everything, then two of three keep each range.</summary>
[Interop]
public sealed class SharedClaimsTests
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Any_node_takes_and_answers_everything_and_one_of_three_may_be_killed()
    {
        // The soak also reads ranges of which one of two owners is dead, and those answers are marked.
        await using var cluster = await ClaimCluster.UpAsync(
            3, "--set", "assertion_shards=2", "--set", "require_signatures=false",
            "--set", $"stale_reads={(Soak.IsOn ? "true" : "false")}");
        foreach (var owners in Soak.IsOn ? [3, 2] : (int[])[3])
        {
            await cluster.KeepOnAsync(owners);
            await EveryNodeAnswersAsync(cluster, owners);
            await WhatIsRemovedIsGoneEverywhereAsync(cluster, owners);
            await OneMayBeKilledAsync(cluster, owners);
        }

        await ForeignSyncTests.AnyNodeMayBeToldAsync(cluster);
        await RangesFollowTheirSizesAsync(cluster);
    }

    /// <summary>Each claim is posted to one node and read from the others, at once, by subject, prefix and id; what happens to it too.</summary>
    private static async Task EveryNodeAnswersAsync(ClaimCluster cluster, int owners)
    {
        var ids = new List<string>();
        for (var i = 0; i < 12; i++)
        {
            var answer = await cluster.PostAsync(1 + (i % 3), Claim($"r{owners}/s{i}", "says", $"{i}"));
            Assert.True(answer.GetProperty("copies").GetArrayLength() >= 2, answer.GetRawText());
            ids.Add(answer.GetProperty("id").GetString()!);
            var session = answer.GetProperty("hlc").GetString();
            var seen = await Task.WhenAll(cluster.Nodes.Indexes.Select(node => cluster.ReadAsync(node, $"/v1/query?subject=r{owners}/s{i}&lens=all", session)));
            Assert.Contains(ids[i], seen[0], StringComparison.Ordinal);
            Assert.Single(seen.Distinct());
        }

        var written = TimeProvider.System.GetUtcNow();
        await cluster.SendAsync(2, HttpMethod.Post, "/v1/votes", $$"""{"id":"{{ids[0]}}","value":0.5}""");
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.SendAsync(3, HttpMethod.Get, "/v1/assertions/" + new string('0', 64))).Status);
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(1, HttpMethod.Post, "/v1/admin/sync")).Status);
        await IsFinalAsync(cluster, owners, written);
        foreach (var path in (string[])[$"/v1/assertions/{ids[0]}?state=true", $"/v1/query?prefix=r{owners}", $"/v1/concepts/r{owners}", $"/v1/assertions/{ids[5]}/proof"])
        {
            var seen = await Task.WhenAll(cluster.Nodes.Indexes.Select(node => cluster.ReadAsync(node, path)));
            Assert.True(seen.Distinct().Count() == 1, $"{path}: {string.Join('\n', seen)}");
        }

        foreach (var node in cluster.Nodes.Indexes)
        {
            Assert.Equal(12, await PagedAsync(cluster, node, $"r{owners}"));
        }
    }

    /// <summary>Node 1 comes to know that nobody has anything older any more. It answers alone only where it keeps everything.</summary>
    private static Task IsFinalAsync(ClaimCluster cluster, int owners, DateTimeOffset instant) => owners < 3 ? Task.CompletedTask
        : Eventually.See($"what was known at {instant:O}", "final", () => AsOfAsync(cluster, instant), answer => answer.EndsWith("\"mayChange\":false}\n", StringComparison.Ordinal), Within);

    private static async Task<string> AsOfAsync(ClaimCluster cluster, DateTimeOffset instant) =>
        (await cluster.SendAsync(1, HttpMethod.Get, $"/v1/query?subject=nobody&asOf={instant.ToUnixTimeMilliseconds()}")).Body;

    private static async Task WhatIsRemovedIsGoneEverywhereAsync(ClaimCluster cluster, int owners)
    {
        var claims = await RemovedClaims.PostAsync(cluster, 1, $"removed{owners}/here", "all");
        await claims.RemoveAsync(1, 2, 3);
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(1, HttpMethod.Post, "/v1/admin/sync")).Status);
        await claims.AreGoneAsync("right away", 1, 2, 3);
    }

    private static async Task OneMayBeKilledAsync(ClaimCluster cluster, int owners)
    {
        var known = await RemovedClaims.PostAsync(cluster, 3, $"removed{owners}/known", "all");
        var load = new ClaimLoad(cluster, owners);
        await Eventually.See("load", "100 claims", () => Task.FromResult(load.Acknowledged.Count), count => count >= 100, Within);
        var before = load.Acknowledged.Count;
        await cluster.Nodes.KillAsync(3);
        var end = TimeProvider.System.GetUtcNow();
        await Eventually.See(
            "node 1 after node 3 was killed", "node 3 dead", async () => (await cluster.SendAsync(1, HttpMethod.Get, "/v1/cluster/members")).Body,
            members => members.Contains("\"dead\"", StringComparison.Ordinal), Within);
        await Eventually.See("load with two nodes", "100 more claims", () => Task.FromResult(load.Acknowledged.Count), count => count >= before + 100, Within);
        await load.StopAsync();
        await AllAreThereAsync(cluster, [1, 2], load); // without a requested repair: the survivors start their own
        if (owners == 3)
        {
            Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(1, HttpMethod.Post, "/v1/admin/sync")).Status);
            Assert.EndsWith("\"mayChange\":true}\n", await AsOfAsync(cluster, end), StringComparison.Ordinal); // node 3 may have accepted more than it could send
        }

        // The dead node has the ones, and for the others copies are kept that it gets when it is back.
        var missed = await RemovedClaims.PostAsync(cluster, 2, $"removed{owners}/missed", "quorum");
        foreach (var claims in (RemovedClaims[])[known, missed])
        {
            await claims.RemoveAsync(1, 2);
            await claims.AreGoneAsync("with node 3 dead", 1, 2);
        }

        var crowd = $"crowd{owners}";
        await cluster.SendAsync(1, HttpMethod.Post, "/v1/assertions:batch", GeneratedCrowd.Lines(crowd));
        string? learned = null;
        if (owners == 3)
        {
            learned = await LearnAsync(cluster, crowd);
        }
        else
        {
            // One of two owners is no majority, and a model is not learned from claims that may be incomplete.
            var (status, body) = await cluster.SendAsync(1, HttpMethod.Post, "/v1/models/learn?prefix=" + crowd);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
            Assert.Contains("no majority of the owners", body, StringComparison.Ordinal);
        }

        await cluster.Nodes.RestartAsync(3);
        await Eventually.See(
            "node 3 after its restart", "any answer", async () => (await cluster.SendAsync(3, HttpMethod.Get, "/v1/cluster/status")).Status, status => status == HttpStatusCode.OK, Within);
        await known.AreGoneAsync("as soon as node 3 answers again", 3, 1, 2);
        await Eventually.See("after the restart", "equal roots on all owners", cluster.DifferencesAsync, differences => differences == 0, Within);
        await AllAreThereAsync(cluster, [3], load);
        await IsFinalAsync(cluster, owners, end);
        await known.AreGoneAsync("after the restart", 1, 2, 3);
        await missed.AreGoneAsync("after the restart", 1, 2, 3);
        learned ??= await LearnAsync(cluster, crowd);
        foreach (var node in cluster.Nodes.Indexes)
        {
            Assert.Equal(learned, await ReadLearnedAsync(cluster, node, crowd));
        }
    }

    /// <summary>Learns twice, on different nodes. Returns what node 1 answers then.</summary>
    private static async Task<string> LearnAsync(ClaimCluster cluster, string prefix)
    {
        foreach (var node in (int[])[1, 2])
        {
            var (status, body) = await cluster.SendAsync(node, HttpMethod.Post, "/v1/models/learn?prefix=" + prefix);
            Assert.True(status == HttpStatusCode.OK, body);
            var model = JsonElement.Parse(body);
            Assert.Equal((node, GeneratedCrowd.Claims), (model.GetProperty("version").GetInt32(), model.GetProperty("claims").GetInt32()));
        }

        var answer = await ReadLearnedAsync(cluster, 1, prefix);
        Assert.Contains($"\"model\":{{\"prefix\":\"{prefix}\",\"version\":2}}", answer, StringComparison.Ordinal);
        return answer;
    }

    private static async Task<string> ReadLearnedAsync(ClaimCluster cluster, int node, string prefix) =>
        await cluster.ReadAsync(node, "/v1/models/agents?prefix=" + prefix)
        + await cluster.ReadAsync(node, $"/v1/query?prefix={prefix}&lens=reliability&explain=true");

    /// <summary>Twice many small ranges and few large ones, under load: nobody notices, and each subject has one range at every look.</summary>
    private static async Task RangesFollowTheirSizesAsync(ClaimCluster cluster)
    {
        await cluster.KeepOnAsync(3); // only ranges with the same owners are merged
        var load = new ClaimLoad(cluster, 9);
        await cluster.SetAsync("assertion-cool-down", 1);
        for (var turn = 0; turn < 2; turn++)
        {
            await cluster.SetAsync("assertion-merge-size", 0);
            await cluster.SetAsync("assertion-split-size", 20_000);
            await Eventually.See("small ranges", "6 or more", () => CoveredAsync(cluster), count => count >= 6, Within);
            await load.AwaitProgressAsync();
            await cluster.SetAsync("assertion-split-size", 64 << 20);
            await cluster.SetAsync("assertion-merge-size", 20 << 20);
            await Eventually.See("large ranges", "one a shard", () => CoveredAsync(cluster), count => count == 2, Within);
            await load.AwaitProgressAsync();
        }

        await load.StopAsync();
        await AllAreThereAsync(cluster, [1, 2, 3], load);
        await Eventually.See("after the load", "equal roots on all owners", cluster.DifferencesAsync, differences => differences == 0, Within);
    }

    /// <summary>How many ranges there are, which cover each shard once.</summary>
    private static async Task<int> CoveredAsync(ClaimCluster cluster)
    {
        var ranges = await cluster.RangesAsync(1);
        foreach (var shard in ranges.GroupBy(range => range.Shard))
        {
            Assert.Equal(shard.Skip(1).Select(range => range.Start).Append(""), shard.Select(range => range.End));
            Assert.Equal("", shard.First().Start);
        }

        return ranges.Count;
    }

    private static async Task AllAreThereAsync(ClaimCluster cluster, int[] nodes, ClaimLoad load)
    {
        foreach (var node in nodes)
        {
            using var judge = new ClaimJudge(cluster.Api(node));
            await judge.AllAreKeptAsync(load.Acknowledged, $"node {node}");
        }
    }

    /// <summary>How many subjects pages of five list, each once.</summary>
    private static async Task<int> PagedAsync(ClaimCluster cluster, int node, string prefix)
    {
        var (subjects, cursor) = (new List<string>(), "");
        do
        {
            var (status, body) = await cluster.SendAsync(node, HttpMethod.Get, $"/v1/query?prefix={prefix}&limit=5{cursor}");
            Assert.Equal(HttpStatusCode.OK, status);
            var page = JsonElement.Parse(body);
            subjects.AddRange(page.GetProperty("answers").EnumerateArray().Select(answer => answer.GetProperty("subject").GetString()!));
            cursor = page.TryGetProperty("next", out var next) ? "&cursor=" + next.GetString() : "";
        }
        while (cursor.Length > 0);
        Assert.Equal(subjects.Distinct().Order(StringComparer.Ordinal), subjects);
        return subjects.Count;
    }

    private static string Claim(string subject, string predicate, string value) =>
        $$$"""{"subject":"{{{subject}}}","predicate":"{{{predicate}}}","object":{"type":"Text","value":"{{{value}}}"},"confidence":0.9}""";
}
