using System.Net;
using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class ContestedRouteTests
{
    [Theory]
    [InlineData("prefix=")]
    [InlineData("prefix=s1")]
    [InlineData("prefix=s1/&predicate=p0")]
    public async Task Pages_from_three_nodes_are_the_contested_answers_of_the_skeptic_by_conflict(string selection)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1], [2], [3]));
        var random = new Prng(3);
        await PostAsync(cluster, Enumerable.Range(0, 400).Select(_ =>
            ($"s{random.Below(3)}/{random.Below(20)}", $"p{random.Below(2)}", random.Below(3), 1 + random.Below(9))));

        var expected = (await PagesAsync(cluster, $"/v1/skeptic?{selection}"))
            .Where(answer => answer.GetProperty("verdict").GetString() == "Contested")
            .OrderByDescending(answer => answer.GetProperty("conflict").GetDecimal()).ToList();

        Assert.InRange(expected.Count, 8, 119);
        Assert.Equal(
            expected.Select(answer => answer.GetRawText()),
            (await PagesAsync(cluster, $"/v1/contested?{selection}&limit=3")).Select(answer => answer.GetRawText()));
        Assert.Empty(cluster.Faults);
    }

    [Fact]
    public async Task A_key_with_too_many_claims_is_listed_without_its_values()
    {
        var limits = ApiLimits.Default with { Reads = new() { Candidates = 3 } };
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1, [1]), limits);
        await PostAsync(cluster, Enumerable.Range(0, 6).Select(i => (i < 4 ? "a" : "b", "p", i, 5)));

        var answers = await PagesAsync(cluster, "/v1/contested?prefix=");

        Assert.Equal(2, answers.Count);
        Assert.Equal(
            """{"subject":"a","predicate":"p","winner":null,"tooManyClaims":true,"conflict":1}""",
            answers[0].GetRawText());
    }

    [Fact]
    public async Task Expired_claims_and_equal_numbers_make_no_conflict_on_any_route()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1, [1]));
        const string Claims = """
            {"subject":"a","predicate":"price","object":{"Integer":5},"confidence":1}
            {"subject":"a","predicate":"price","object":{"Number":5.0},"confidence":1}
            {"subject":"a","predicate":"price","object":{"Integer":9},"confidence":1,"validTo":1000}
            """;
        await cluster.AskAsync(1, "/v1/assertions:batch", Claims);

        Assert.Empty(await PagesAsync(cluster, "/v1/contested?prefix="));
        foreach (var route in (string[])["query?subject=a", "layered?prefix=", "concepts/a", "contested?latent=true"])
        {
            var (_, body) = await cluster.AskAsync(1, $"/v1/{route}");
            Assert.Contains("\"candidates\":2", body, StringComparison.Ordinal);
            Assert.Contains("\"verdict\":\"Unanimous\"", body, StringComparison.Ordinal);
        }

        foreach (var time in (string[])["validAt=999", "validAt=any", "asOf=999"])
        {
            var answer = Assert.Single(await PagesAsync(cluster, $"/v1/query?subject=a&{time}"));
            Assert.Equal("Contested", answer.GetProperty("verdict").GetString());
        }
    }

    [Fact]
    public async Task The_index_follows_writes_without_a_query()
    {
        using var service = LoneService.Open(TimeProvider.System);
        using var stop = new CancellationTokenSource();
        var indexing = service.IndexAsync(stop.Token);

        await service.WriteAsync((_, records) => records.Add(Store.StoreWorld.Claim("a", "p", "v", 1)));

        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!await service.Indexer.CatchUpAsync(TimeSpan.Zero, deadline.Token))
        {
            await poll.WaitForNextTickAsync(deadline.Token);
        }

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => indexing);
    }

    /// <summary>It also indexes them, which on a busy machine could take longer than a query waits.</summary>
    private static async Task PostAsync(
        ServedCluster cluster, IEnumerable<(string Subject, string Predicate, int Value, int Tenths)> claims)
    {
        var lines = claims.Select(claim => Trefoil.Claims.ClaimJson.Write(
            new Trefoil.Claims.Claim(claim.Subject, claim.Predicate, claim.Value, claim.Tenths / 10.0)));
        var (status, _) = await cluster.AskAsync(1, "/v1/assertions:batch?ack=local", string.Join('\n', lines));
        Assert.Equal(HttpStatusCode.OK, status);
        foreach (var node in Enumerable.Range(1, cluster.Ranges.Topology.Nodes.Count))
        {
            Assert.True(await cluster.ServiceOf(node).Indexer.CatchUpAsync(TimeSpan.FromMinutes(1), default));
        }
    }

    private static async Task<List<JsonElement>> PagesAsync(ServedCluster cluster, string path)
    {
        List<JsonElement> answers = [];
        for (var cursor = ""; cursor is not null;)
        {
            var (status, body) = await cluster.AskAsync(1, path + cursor);
            Assert.True(status == HttpStatusCode.OK, body);
            var page = JsonElement.Parse(body);
            answers.AddRange(page.GetProperty("answers").EnumerateArray());
            cursor = page.TryGetProperty("next", out var next) ? $"&cursor={next}" : null;
        }

        return answers;
    }
}
