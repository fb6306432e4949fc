using System.Net;
using System.Text.Json;
using Trefoil.Backup.Claims;
using Trefoil.Cluster.Assertions;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Assertions go from real nodes through a backup and an archive into others.</summary>
public sealed class ClaimBackupTests
{
    private static readonly string[] Lenses =
        ["recency", "confidence", "consensus", "vote", "authority", "skeptic", "layered", "all"];

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Three_nodes_that_lose_one_are_restored_into_a_standalone_node_with_equal_answers()
    {
        using var target = ServedNode.Alone("--assertions", "true", "--timeseries", "false", "--api-port", $"{Ports.Take()}");
        await using var source = await UpAsync(3, target.StartAsync());
        await RestoreAsync(source, [target.ApiPort], count: 500);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Three_nodes_that_lose_one_are_restored_into_six_with_equal_answers()
    {
        await using var source = await UpAsync(3, Task.CompletedTask);
        await using var target = await UpAsync(6, Task.CompletedTask);
        await RestoreAsync(source, [.. target.Nodes.Indexes.Select(target.Api)], count: 10_000);
    }

    private static async Task<ClaimCluster> UpAsync(int nodes, Task meanwhile)
    {
        var cluster = await ClaimCluster.UpAsync(nodes, "--set", "timeseries=false");
        try
        {
            await Task.WhenAll(cluster.KeepOnAsync(3), meanwhile);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static async Task RestoreAsync(ClaimCluster source, int[] targets, int count)
    {
        using var harness = new ModelHarness();
        using var from = ModelHarness.Link($"http://127.0.0.1:{source.Api(1)}");
        using var to = ModelHarness.Link($"http://127.0.0.1:{targets[0]}");
        var (backup, restore) = (new ClaimBackup(from, TimeProvider.System), new ClaimBackup(to, TimeProvider.System));
        await harness.ArchiveAsync(backup);
        await PostAsync(source, "/v1/assertions:batch", string.Join('\n', Enumerable.Range(0, count).Select(n => Claim(n))));
        var (parent, redacted) = (await IdAsync(source, Claim(1)), await IdAsync(source, Claim(2)));
        await PostAsync(source, "/v1/models/learn?prefix=s", "");
        var asOf = ModelHarness.NowMs;
        await source.Nodes.KillAsync(3);
        await backup.ExportAsync(harness, Ended);

        var child = await IdAsync(source, Claim(3, $$""","parents":[{"id":"{{parent}}","kind":"refutes"}]"""));
        await PostAsync(source, "/v1/votes", $$"""{"id":"{{parent}}","value":0.5}""");
        await PostAsync(source, "/v1/admin/retract", $$"""{"id":"{{await IdAsync(source, Claim(4))}}"}""");
        await PostAsync(source, "/v1/admin/redact", $$"""{"id":"{{redacted}}"}""");
        await PostAsync(source, "/v1/models/learn?prefix=s/1", "");
        harness.UntilMs = ModelHarness.NowMs;
        await Eventually.See(
            "the archive", "past the writes", () => from.RetryAsync(_ => ArchiveAsync(harness, backup), Ended),
            through => through >= harness.UntilMs, Within);

        Assert.True(await restore.IsOnAsync(Ended));
        Assert.False(await restore.HasDataAsync(Ended));
        var digest = await restore.RestoreAsync(harness, Ended);
        Assert.Equal(count, digest.Items);
        Assert.Equal(digest, await restore.DigestAsync(0, Ended));
        Assert.Equal(digest, await backup.DigestAsync(0, Ended));
        string[] paths =
        [
            .. Lenses.Select(lens => $"/v1/query?prefix=s&limit=10&lens={lens}"), $"/v1/query?subject=s/4&asOf={asOf}",
            "/v1/skeptic?subject=s/1", $"/v1/trace/{child}", $"/v1/assertions/{parent}?state=true",
            "/v1/models", "/v1/query?prefix=s&limit=10&lens=reliability&explain=true",
        ];
        foreach (var port in targets)
        {
            using var client = ClaimJudge.Connect(port);
            foreach (var path in paths)
            {
                var answer = await client.GetStringAsync(new Uri(path, UriKind.Relative), Ended);
                Assert.Equal(await source.ReadAsync(1, path), answer.Split(",\"stableThrough\"")[0].Split(",\"through\"")[0]);
            }

            using var gone = await client.GetAsync(new Uri($"/v1/assertions/{redacted}", UriKind.Relative), Ended);
            Assert.Equal(HttpStatusCode.Gone, gone.StatusCode);
        }
    }

    private static string Claim(int number, string more = "") =>
        $$$"""{"subject":"s/{{{number % 10}}}","predicate":"p{{{number / 100}}}","object":{"Integer":{{{number}}}},"confidence":0.5{{{more}}}}""";

    private static async Task<long> ArchiveAsync(ModelHarness harness, ClaimBackup backup)
    {
        await harness.ArchiveAsync(backup);
        return harness.ThroughMs;
    }

    private static async Task<string> IdAsync(ClaimCluster cluster, string claim) =>
        JsonElement.Parse(await PostAsync(cluster, "/v1/assertions", claim)).GetProperty("id").GetString()!;

    /// <summary>Repeats a write, whose copies a busy machine may not make in time.</summary>
    private static async Task<string> PostAsync(ClaimCluster cluster, string path, string content) => (await Eventually.See(
        path, "success", () => cluster.SendAsync(1, HttpMethod.Post, path, content),
        answer => answer.Status is HttpStatusCode.OK or HttpStatusCode.Created, Within)).Body;
}
