using System.Text.Json;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

public sealed class BucketRouteTests
{
    [Theory]
    [InlineData("new/week")]
    [InlineData("db/week")]
    [InlineData("a%2Fb ü?/p'; DROP DATABASE db")]
    public async Task A_bucket_is_created_written_changed_and_dropped(string name)
    {
        await using var store = await ServedStore.StartAsync();
        var id = Uri.EscapeDataString(name);
        var wanted = $$"""{"name":"{{name}}","orgID":"o","retentionRules":[{"type":"expire","everySeconds":604800}]}""";
        string Shown(int every, int shard) =>
            $$"""{"id":"{{name}}","name":"{{name}}","rp":"{{name.Split('/')[1]}}","type":"user","""
            + "\"schemaType\":\"implicit\",\"retentionRules\":"
            + $$"""[{"type":"expire","everySeconds":{{every}},"shardGroupDurationSeconds":{{shard}}}]}""";

        Assert.Equal($"201 {Shown(604800, 86400)}", await SendAsync(store, "POST", "", wanted));
        Assert.Equal($"201 {Shown(604800, 86400)}", await SendAsync(store, "POST", "", wanted));
        Assert.Equal(
            "204", await store.SendAsync(HttpMethod.Post, $"/api/v2/write?bucket={id}", new StringContent("m v=1")));
        Assert.Equal(
            $"200 {Shown(7200, 3600)}",
            await SendAsync(store, "PATCH", $"/{id}", """{"retentionRules":[{"everySeconds":7200}]}"""));
        Assert.Equal($"200 {Shown(7200, 3600)}", await SendAsync(store, "GET", $"/{id}"));
        Assert.Equal("204", await SendAsync(store, "DELETE", $"/{id}"));
        Assert.Equal("db/autogen", await ListAsync(store, ""));
    }

    [Theory]
    [InlineData("?org=o&name=&limit=0", "a/autogen db/autogen db/p")]
    [InlineData("?name=db", "db/autogen")]
    [InlineData("?id=db/p", "db/p")]
    [InlineData("?name=none", "")]
    [InlineData("?after=db/autogen", "db/p")]
    [InlineData("?offset=1&limit=1", "db/autogen")]
    public async Task Buckets_are_filtered_and_paged(string filter, string ids)
    {
        await using var store = await ServedStore.StartAsync();
        await SendAsync(store, "POST", "", """{"name":"a"}""");
        await SendAsync(store, "POST", "", """{"name":"db","rp":"p","description":null}""");

        Assert.Equal(ids, await ListAsync(store, filter));
    }

    [Theory]
    [InlineData("GET", "?limit=x", null, "400 .*invalid limit")]
    [InlineData("GET", "?descending=true", null, "400 .*unknown parameter")]
    [InlineData("GET", "/none/p", null, "404 .*database not found")]
    [InlineData("DELETE", "/db/autogen/labels/1", null, "404 .*retention policy not found")]
    [InlineData("DELETE", "/", null, "400 .*invalid bucket name")]
    [InlineData("DELETE", "/db", null, "400 .*invalid id")]
    [InlineData("DELETE", "", null, "405 ")]
    [InlineData("POST", "", "", "400 .*not valid JSON")]
    [InlineData("POST", "", "[]", "400 .*is a JSON object")]
    [InlineData("POST", "", """{"name":"\ud800"}""", "400 .*not valid")]
    [InlineData("POST", "", """{"\ud800":1}""", "400 .*not valid")]
    [InlineData("POST", "", """{"name":"a/b/c"}""", "400 .*invalid name")]
    [InlineData("POST", "", """{"name":"a/b","rp":"c"}""", "400 .*leave out rp")]
    [InlineData("POST", "", """{"name":"a","description":"x"}""", "400 .*leave it out")]
    [InlineData("POST", "", """{"name":"a","retentionRules":[{},{}]}""", "400 .*at most one")]
    [InlineData("POST", "", """{"name":"a","retentionRules":[{"everySeconds":1}]}""", "400 .*at least 1h")]
    [InlineData("POST", "", """{"name":"a","retentionRules":[{"everySeconds":9999999999}]}""", "400 .*whole number")]
    [InlineData("POST", "", """{"name":"db","retentionRules":[{"everySeconds":3600}]}""", "400 .*already exists")]
    [InlineData("PATCH", "/db/autogen", """{"name":"db/p"}""", "400 .*cannot be renamed")]
    public async Task Bad_input_changes_nothing(string method, string target, string? body, string answer)
    {
        await using var store = await ServedStore.StartAsync();
        var before = await SendAsync(store, "GET", "");

        Assert.Matches($"^{answer}", await SendAsync(store, method, target, body));
        Assert.Equal(before, await SendAsync(store, "GET", ""));
    }

    [Fact]
    public async Task Clients_find_their_organisation_the_next_page_and_the_reason_of_an_error()
    {
        await using var store = await ServedStore.StartAsync();
        await SendAsync(store, "POST", "", """{"name":"a"}""");
        const string Next = "?after=a%2Fautogen&limit=1";

        Assert.EndsWith(
            """ "orgs":[{"id":"0000000000000001","name":"my-org"}]}""".TrimStart(),
            await store.SendAsync(HttpMethod.Get, "/api/v2/orgs?org=my-org", null));
        Assert.Contains($"\"next\":\"/api/v2/buckets{Next}\"", await SendAsync(store, "GET", "?limit=1"));
        Assert.Equal("db/autogen", await ListAsync(store, Next));
        Assert.Contains("\"links\":{\"self\":\"/api/v2/buckets\"}", await SendAsync(store, "GET", Next));
        Assert.Contains(
            "\"code\":\"invalid\",\"message\":\"unable to parse",
            await store.SendAsync(HttpMethod.Post, "/api/v2/write?bucket=db", new StringContent("m")));
    }

    private static async Task<string> ListAsync(ServedStore store, string filter)
    {
        var buckets = JsonElement.Parse((await SendAsync(store, "GET", filter))[4..]).GetProperty("buckets");
        return string.Join(' ', buckets.EnumerateArray().Select(bucket => bucket.GetProperty("id")));
    }

    private static Task<string> SendAsync(ServedStore store, string method, string target, string? body = null) =>
        store.SendAsync(new(method), "/api/v2/buckets" + target, body is null ? null : new StringContent(body));
}
