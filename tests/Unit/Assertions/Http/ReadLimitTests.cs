using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Unit.Testing;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Http;

/// <summary>What an answer says of that which it leaves out.</summary>
public class ReadLimitTests
{
    [Fact]
    public async Task Claims_that_are_too_large_together_are_never_in_one_answer_and_hide_no_others()
    {
        using var service = LoneService.Open(new FakeClock());
        var text = new string('x', 60_000);
        for (var i = 0; i < 600; i += 100)
        {
            await PostAsync(service, [.. Enumerable.Range(i, 100).Select(n => Claim("s/big", "p", $"{n} {text}", 10))]);
        }

        await PostAsync(service, Claim("s/a", "p", "1", 10), Claim("s/z", "p", "2", 10));
        var query = new QueryRoutes(service);
        var one = await AskAsync(query.QueryAsync, "/v1/query?subject=s/big&predicate=p&lens=skeptic");
        Assert.Equal((422, "too_many_claims"), (one.Status, one.Body.GetProperty("code").GetString()));

        var page = await AskAsync(query.QueryAsync, "/v1/query?prefix=s&lens=all");
        var next = await AskAsync(query.QueryAsync, $"/v1/query?prefix=s&lens=all&cursor={page.Body.GetProperty("next").GetString()}");
        var (first, big) = (page.Body.GetProperty("answers")[0], page.Body.GetProperty("answers")[1]);
        Assert.Equal("s/a", first.GetProperty("subject").GetString());
        Assert.False(first.TryGetProperty("tooManyClaims", out _));
        Assert.Equal("""{"subject":"s/big","predicate":"p","winner":null,"tooManyClaims":true}""", big.GetRawText());
        Assert.Equal("s/z", next.Body.GetProperty("answers")[0].GetProperty("subject").GetString());
        Assert.False(next.Body.TryGetProperty("next", out _));

        var diff = await AskAsync(new DiffRoute(service).CompareAsync, "/v1/diff?prefix=s&from=1&to=20");
        Assert.Equal("""{"subject":"s/big","predicate":"p","tooManyClaims":true}""", diff.Body.GetProperty("changes")[1].GetRawText());
        Assert.True(diff.Body.TryGetProperty("next", out _));
    }

    [Fact]
    public async Task A_place_is_marked_where_not_all_of_it_is_shown()
    {
        using var service = LoneService.Open(new FakeClock());
        await PostAsync(service, [.. Enumerable.Range(0, 33).Select(i => Claim("s", $"p{i:00}", "1", 10)), .. Enumerable.Range(0, 1001).Select(i => Claim("s/c", "p", $"{i}", 10))]);
        await PostAsync(service, Claim("t", "p", "1", 10));

        var marked = (await AskAsync(new ConceptRoutes(service).BrowseAsync, "/v1/concepts/s", "s")).Body;
        Assert.Equal((32, 1000), (marked.GetProperty("predicates").GetArrayLength(), marked.GetProperty("claims").GetInt32()));
        Assert.True(marked.GetProperty("morePredicates").GetBoolean() && marked.GetProperty("moreClaims").GetBoolean());
        Assert.True(marked.GetProperty("children")[0].GetProperty("conflictIsPartial").GetBoolean());

        var whole = (await AskAsync(new ConceptRoutes(service).BrowseAsync, "/v1/concepts/t", "t")).Body;
        Assert.Equal("""{"path":"t","claims":1,"predicates":[{"predicate":"p","candidates":1,"conflict":0,"verdict":"Unanimous"}],"children":[]}""", whole.GetRawText());
    }

    private static async Task PostAsync(AssertionService service, params Record[] records) =>
        Assert.IsType<PostResult.Stored>((await service.WriteAsync((_, made) => made.AddRange(records))).Result);

    private static async Task<(int Status, JsonElement Body)> AskAsync(Func<Exchange, Task> route, string raw, string variable = "")
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext();
        context.Response.Body = body;
        Assert.Null(RequestTarget.TryRead(raw, out var target));
        await route(new Exchange(context, target) { Variable = variable });
        using var answer = JsonDocument.Parse(body.ToArray());
        return (context.Response.StatusCode, answer.RootElement.Clone());
    }
}
