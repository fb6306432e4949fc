using System.Text;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

public sealed class QueryRouteTests
{
    private const string Points = "m,t=a v=1 1500000000\nm,t=a v=2.5 2000000000\nm,t=b v=3 1000000001\nm,t=b s=\"<é>\" 1000000001";

    [Theory]
    [InlineData("", "[\"1970-01-01T00:00:01.000000001Z\",3],[\"1970-01-01T00:00:01.5Z\",1],[\"1970-01-01T00:00:02Z\",2.5]")]
    [InlineData("&epoch=ns", "[1000000001,3],[1500000000,1],[2000000000,2.5]")]
    [InlineData("&epoch=ms", "[1000,3],[1500,1],[2000,2.5]")]
    [InlineData("&epoch=s", "[1,3],[1,1],[2,2.5]")]
    public async Task Times_are_in_the_unit_asked_for_or_text(string epoch, string values)
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync(Points);

        Assert.Equal(
            $$$"""200 {"results":[{"statement_id":0,"series":[{"name":"m","columns":["time","v"],"values":[{{{values}}}]}]}]}""",
            await store.SendAsync(HttpMethod.Get, "/query?db=db&q=SELECT+v+FROM+m" + epoch));
    }

    [Fact]
    public async Task Chunks_are_documents_on_lines_of_their_own()
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync(Points);

        Assert.Equal(
            """
            200 {"results":[{"statement_id":0,"series":[{"name":"m","columns":["time","v"],"values":[[1000000001,3],[1500000000,1]],"partial":true}],"partial":true}]}
            {"results":[{"statement_id":0,"series":[{"name":"m","columns":["time","v"],"values":[[2000000000,2.5]]}]}]}
            """.ReplaceLineEndings("\n"),
            await store.QueryAsync("SELECT v FROM m", "&chunked=true&chunk_size=2"));
    }

    [Fact]
    public async Task Pretty_is_indented_by_four()
    {
        await using var store = await ServedStore.StartAsync();

        Assert.Equal("200 {\n    \"results\": [\n        {\n            \"statement_id\": 0\n        }\n    ]\n}", await store.QueryAsync("SELECT v FROM m", "&pretty=true"));
    }

    [Fact]
    public async Task Parameters_stand_for_what_they_name_and_a_statement_that_fails_ends_the_query()
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync(Points);

        var answer = await store.QueryAsync("SELECT s FROM m WHERE t = $t; SELECT v FROM nowhere.autogen.m; SELECT v FROM m", "&params=" + Uri.EscapeDataString("{\"t\":\"b\"}"));
        Assert.Equal(
            """200 {"results":[{"statement_id":0,"series":[{"name":"m","columns":["time","s"],"values":[[1000000001,"<é>"]]}]},{"statement_id":1,"error":"database not found: nowhere"},{"statement_id":2,"error":"not executed"}]}""",
            answer);
    }

    [Theory]
    [InlineData("""{"measurement":"m"}""", "[1000000001,\"<é>\",\"b\",3],[1500000000,null,\"a\",1],[2000000000,null,\"a\",2.5]")]
    [InlineData("""{"measurement":"m","fields":["v"],"tags":{"t":"a"},"limit":1,"offset":1}""", "[2000000000,2.5]")]
    [InlineData("""{"measurement":"m","fields":["v"],"time_range":{"start":1500000000,"end":2000000000}}""", "[1500000000,1]")]
    [InlineData("""{"measurement":"m","aggregate":{"field":"v","function":"mean"},"filter":"v < 3 OR t = 'x'","time_range":{"start":1000000000,"end":3000000000},"group_by_time":"1s"}""", "[1000000000,1],[2000000000,2.5]")]
    [InlineData("""{"measurement":"m","aggregate":{"field":"v","function":"max"},"group_by":["t"],"time_range":{"start":0,"end":3000000000}}""", "\"tags\":{\"t\":\"a\"},\"columns\":[\"time\",\"max\"],\"values\":[[2000000000,2.5]]")]
    [InlineData("""{"measurement":"m","agregate":{}}""", "there is no member 'agregate'")]
    [InlineData("""{"measurement":"m","limit":"one"}""", "$.limit has the wrong type")]
    [InlineData("""{"measurement":"m","tags":null}""", "$.tags has the wrong type")]
    [InlineData("""{"measurement":"m","fields":[null]}""", "hold strings, not null")]
    [InlineData("""{"measurement":"m","group_by_time":"\ud800"}""", "half of a surrogate pair")]
    [InlineData("""{"fields":["v"]}""", "measurement is missing")]
    public async Task A_question_may_be_a_json_object(string question, string answer)
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync(Points);

        Assert.Contains(answer, await store.SendAsync(HttpMethod.Post, "/query?db=db&epoch=ns", new StringContent(question, Encoding.UTF8, "application/json")), StringComparison.Ordinal);
    }
}
