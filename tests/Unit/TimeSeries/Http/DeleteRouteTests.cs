using System.Text.Json;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

public sealed class DeleteRouteTests
{
    private const string Range = "\"start\":\"1970-01-01T00:00:01Z\",\"stop\":\"1970-01-01T01:00:05+01:00\"";
    private const string All = "0 1 2 3 4 5";

    [Theory]
    [InlineData("", "0 5")]
    [InlineData("_measurement=\"m\"", "0 4 5")]
    [InlineData(" h = 'a' and \"_measurement\" = m ", "0 2 3 4 5")]
    [InlineData("h!=\"a\"", "0 1 4 5")]
    [InlineData("name=7", "0 1 3 4 5")]
    [InlineData("h=\"'OR\\\"\"", "0 1 2 4 5")]
    [InlineData("_measurement=\"\"", All)]
    [InlineData("_measurement=\"/m/\"", All)]
    public async Task Only_the_named_points_of_the_bucket_go(string predicate, string left)
    {
        await using var store = await FilledAsync();

        Assert.Equal("204", await DeleteAsync(store, "db/a+b", With(predicate)));
        Assert.Equal((All, left), (await LeftAsync(store, "autogen"), await LeftAsync(store, "a+b")));
    }

    [Fact]
    public async Task A_database_stands_for_its_default_policy()
    {
        await using var store = await FilledAsync();

        Assert.Equal("204", await DeleteAsync(store, "db", Range));
        Assert.Equal(("0 5", All), (await LeftAsync(store, "autogen"), await LeftAsync(store, "a+b")));
    }

    [Theory]
    [InlineData("h=a OR h=b", "char 5: expected AND")]
    [InlineData("h=a--b", "char 4: expected AND")]
    [InlineData("h=a; DROP DATABASE db", "expected AND")]
    [InlineData("h=a AND", "expected a name")]
    [InlineData("h=\"a", "expected a name")]
    [InlineData("h=~/a/", "expected = or !=")]
    [InlineData("_field!=\"v\"", "_field is not supported")]
    [InlineData("v!=1", "v is no tag")]
    [InlineData("_measurement!=m", "name one measurement")]
    [InlineData("_measurement=m AND _measurement=n", "name one measurement")]
    [InlineData("_time!=1", "start and stop")]
    public Task A_bad_predicate_deletes_nothing(string predicate, string error) =>
        A_bad_request_deletes_nothing("db", With(predicate), $"400 .*{error}");

    [Theory]
    [InlineData("", Range, "400 .*bucket is required")]
    [InlineData("db/none", Range, "404 .*retention policy not found")]
    [InlineData("db&predicate=h", Range, "400 .*unknown parameter")]
    [InlineData("db", Range + ",\"predicat\":\"h=a\"", "400 .*unknown member")]
    [InlineData("db", Range + ",\"predicate\":\"h=a\",\"predicate\":\"\"", "400 .*not valid JSON")]
    [InlineData("db", Range + ",\"predicate\":{}", "400 .*invalid predicate")]
    [InlineData("db", "\"start\":\"1970-01-01T00:00:01Z\"", "400 .*invalid stop")]
    [InlineData("db", "\"start\":\"1970-01-01T00:00:01Z\",\"stop\":\"1970-01-01T00:00:01Z\"", "400 .*after start")]
    public async Task A_bad_request_deletes_nothing(string bucket, string members, string answer)
    {
        await using var store = await FilledAsync();

        Assert.Matches($"^{answer}", await DeleteAsync(store, bucket, members));
        Assert.Equal(All, await LeftAsync(store, "autogen"));
    }

    private static string With(string predicate) => $"{Range},\"predicate\":\"{JsonEncodedText.Encode(predicate)}\"";

    private static async Task<ServedStore> FilledAsync()
    {
        const string Points = "m,h=a v=0 0\nm,h=a v=1 1\nm,name=7 v=2 2\nm,h='OR\" v=3 3\nn,h=a v=4 4\nm,h=a v=5 5";
        var store = await ServedStore.StartAsync();
        await store.QueryAsync("CREATE RETENTION POLICY \"a b\" ON db DURATION INF REPLICATION 1");
        await store.WriteAsync(Points, "&precision=s");
        await store.WriteAsync(Points, "&precision=s&rp=a+b");
        return store;
    }

    private static Task<string> DeleteAsync(ServedStore store, string bucket, string members) =>
        store.SendAsync(HttpMethod.Post, $"/api/v2/delete?org=o&bucket={bucket}", new StringContent($"{{{members}}}"));

    private static async Task<string> LeftAsync(ServedStore store, string policy)
    {
        var answer = JsonElement.Parse((await store.QueryAsync("SELECT v FROM m, n", $"&rp={policy}"))[4..]);
        var rows = answer.GetProperty("results")[0].GetProperty("series").EnumerateArray()
            .SelectMany(series => series.GetProperty("values").EnumerateArray());
        return string.Join(' ', rows.Select(row => row[1].GetInt32()).Order());
    }
}
