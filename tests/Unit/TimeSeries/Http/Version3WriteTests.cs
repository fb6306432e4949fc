using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

public sealed class Version3WriteTests
{
    [Theory]
    [InlineData("", 4_999_999_999, 4_999_999_999_000_000_000)]
    [InlineData("", -1_700_000_000_001, -1_700_000_000_001_000_000)]
    [InlineData("&precision=auto", 5_000_000_000, 5_000_000_000_000_000)]
    [InlineData("&no_sync=true", 1_700_000_000_000_001, 1_700_000_000_000_001_000)]
    [InlineData("&accept_partial=false", 1_700_000_000_000_000_001, 1_700_000_000_000_000_001)]
    [InlineData("&precision=nanosecond", 7, 7)]
    [InlineData("&precision=millisecond", 7, 7_000_000)]
    public async Task A_write_creates_its_database_and_finds_its_unit(string more, long written, long ns)
    {
        await using var store = await ServedStore.StartAsync();

        Assert.Equal("204", await WriteAsync(store, "db=fresh" + more, $"m v=1 {written}"));
        Assert.Contains($"[[{ns},1]]", await store.QueryAsync("SELECT v FROM fresh..m"));
    }

    [Theory]
    [InlineData("m v=")]
    [InlineData("m v=2i 2")]
    [InlineData("known v=2i 2")]
    public async Task A_bad_line_is_named_and_refuses_the_others_only_on_request(string line)
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync("known v=1 1");
        var (points, named) = ($"m v=1\n{line}\n", $"{{\"original_line\":\"{line}\",\"line_number\":2,");

        Assert.StartsWith(
            "400 {\"error\":\"parsing failed for write_lp endpoint\",\"data\":" + named,
            await WriteAsync(store, "db=db&accept_partial=false", points));
        Assert.DoesNotContain("series", await store.QueryAsync("SELECT v FROM m"));
        Assert.StartsWith(
            "400 {\"error\":\"partial write of line protocol occurred\",\"data\":[" + named,
            await WriteAsync(store, "db=db", points));
        Assert.Contains(
            ",1]]", await store.QueryAsync("SELECT v FROM m WHERE time > now() - 1d AND time < now() + 1d"));
    }

    [Theory]
    [InlineData("", "400 .*db is required")]
    [InlineData("db=..", "400 .*invalid name")]
    [InlineData("db=db/none", "404 .*retention policy not found")]
    [InlineData("db=db&precision=day", "400 .*invalid precision")]
    [InlineData("db=db&accept_partial=no", "400 .*invalid accept_partial")]
    [InlineData("db=db&rp=week", "400 .*unknown parameter")]
    public async Task A_bad_parameter_is_named(string parameters, string answer)
    {
        await using var store = await ServedStore.StartAsync();

        Assert.Matches($"^{answer}", await WriteAsync(store, parameters, "m v=1"));
    }

    private static Task<string> WriteAsync(ServedStore store, string parameters, string points) =>
        store.SendAsync(HttpMethod.Post, $"/api/v3/write_lp?{parameters}", new StringContent(points));
}
