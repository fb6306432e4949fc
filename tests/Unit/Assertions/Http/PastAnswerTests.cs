using System.Text.Json;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class PastAnswerTests
{
    [Theory]
    [InlineData("/v1/votes", "\"value\":1", "\"value\":-1", false)]
    [InlineData("/v1/lifecycle", "\"state\":\"Rejected\"", "\"state\":\"Approved\"", true)]
    public async Task An_answer_that_a_changed_act_can_alter_is_not_final(
        string route, string first, string second, bool altersEveryLens)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1, [1]));
        var claim = await AskAsync(
            "/v1/assertions", """{"subject":"a","predicate":"p","object":{"Text":"v"},"confidence":1}""");
        var body = $$"""{"id":"{{claim.GetProperty("id")}}",""";
        Assert.False(await MayChangeAsync($"query?prefix=a&lens=vote&asOf={TimeOf(claim)}"));
        var instant = TimeOf(await AskAsync(route, body + first + "}"));
        await CheckAsync();

        await AskAsync(route, body + second + "}");

        await CheckAsync();
        Assert.False(await MayChangeAsync($"query?prefix=a&lens=vote&asOf={TimeOf(claim) - 1}"));

        async Task CheckAsync()
        {
            Assert.True(await MayChangeAsync($"query?prefix=a&lens=vote&asOf={instant}"));
            Assert.True(await MayChangeAsync($"diff?lens=vote&from={instant - 1}&to={instant}"));
            Assert.Equal(altersEveryLens, await MayChangeAsync($"query?prefix=a&lens=recency&asOf={instant}"));
        }

        async Task<bool> MayChangeAsync(string read) =>
            (await AskAsync($"/v1/{read}", null)).GetProperty("mayChange").GetBoolean();

        async Task<JsonElement> AskAsync(string path, string? posted) =>
            JsonElement.Parse((await cluster.AskAsync(1, path, posted)).Body);
    }

    private static long TimeOf(JsonElement reply) => long.Parse(reply.GetProperty("hlc").GetString()!.Split('-')[0]);
}
