using System.Text;
using System.Text.Json;
using Trefoil.Cluster.Security;
using Trefoil.Primitives;
using Xunit;
using static Trefoil.Cluster.Browsing.TwoShards;

namespace Trefoil.Cluster.Browsing;

/// <summary>The routes behind the dashboard's key browser and InfluxQL view.</summary>
public sealed class BrowsingRouteTests : IAsyncLifetime
{
    private static readonly string[] Carts = [.. Numbers(60).Select(number => $"cart:{number}")];

    private readonly TwoShards _cluster = new();

    private string Api => _cluster[0].Api;

    public async ValueTask InitializeAsync() => await _cluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>One test, so that the steps share the start of the cluster.</summary>
    [Fact]
    public async Task Keys_and_points_are_read_on_the_API_port_with_the_callers_rights()
    {
        await Task.WhenAll(Carts.Append("drop:1").Append("secret").Select(key => _cluster.RunAsync("SET", key, "v")));
        await ListsAllShardsAsync();
        await OpensAnyKeyAsync();
        await PagesValuesAsync();
        await KeepsToTheRightsAsync();
        await RefusesBadInputAsync();
        await RunsInfluxQlAsync();
        await BoundsTheWorkAsync();
        await NamesAShardThatIsDownAsync();
    }

    private static string[] Numbers(int count) => [.. Enumerable.Range(0, count).Select(number => $"{number}")];

    private static string Text(JsonElement json, string name) => json.GetProperty(name).ToString();

    private static List<JsonElement> All(List<JsonElement> pages, string name) =>
        [.. pages.SelectMany(page => page.GetProperty(name).EnumerateArray())];

    private static void AssertSame(IEnumerable<string> expected, List<JsonElement> found, string name) => Assert.Equal(
        expected.Order(StringComparer.Ordinal), found.Select(each => Text(each, name)).Order(StringComparer.Ordinal));

    private async Task ListsAllShardsAsync()
    {
        foreach (var root in new[] { _cluster[1].Api, _cluster.Gateway })
        {
            var pages = await PagesAsync(root + "/v1/keys?pattern=cart:*&limit=25");
            AssertSame(Carts, All(pages, "keys"), "key");
            Assert.All(pages, page => Assert.InRange(page.GetProperty("keys").GetArrayLength(), 0, 25));
            Assert.All(All(pages, "keys"), key => Assert.EndsWith("\"string\",\"ttlMs\":-1,\"size\":1}", $"{key}", StringComparison.Ordinal));
        }
    }

    private async Task OpensAnyKeyAsync()
    {
        var huge = new string('k', 70_000);
        (string Key, string Listed)[] keys =
        [
            ("", ""), ("\u00ff\0a\\x41\n", @"\xff\x00a\\x41\n"), ("\u00c3\u00a9 %+&/..", "é %+&/.."),
            (huge + "1", huge[..1024]), (huge + "2", huge[..1024]),
        ];
        await Task.WhenAll(keys.Select((key, index) => _cluster.RunAsync("SET", key.Key, $"{index}\u00fe", "EX", "1000")));
        var listed = All(await PagesAsync(Api + "/v1/keys"), "keys").FindAll(key => Text(key, "ttlMs") != "-1");
        List<string> opened = [];
        foreach (var key in listed)
        {
            var name = key.TryGetProperty("ref", out _) ? "ref" : "key";
            var url = $"{_cluster.Gateway}/v1/keys/value?{name}={Uri.EscapeDataString(Text(key, name))}";
            opened.Add($"{Text(Assert.Single(await PagesAsync(url)), "value")} {Text(key, "key")}");
        }

        Assert.Equal(keys.Select((key, index) => $@"{index}\xfe {key.Listed}"), opened.Order(StringComparer.Ordinal));
        AssertSame([keys[1].Listed], All(await PagesAsync(Api + "/v1/keys?pattern=%5Cxff*"), "keys"), "key");
    }

    private async Task PagesValuesAsync()
    {
        var (numbers, text) = (Numbers(600), "a" + new string('é', 40_000));
        await _cluster.RunAsync("SET", "text", Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text)));
        await _cluster.RunAsync(["RPUSH", "list", .. numbers]);
        await _cluster.RunAsync(["SADD", "set", .. numbers]);
        await _cluster.RunAsync(["HSET", "hash", .. numbers.SelectMany(number => new[] { number, "v" })]);
        await _cluster.RunAsync(["ZADD", "zset", .. numbers.SelectMany(number => new[] { number + ".5", number })]);
        await _cluster.RunAsync(["RPUSH", "wide", .. Enumerable.Repeat(new string('w', 600_000), 4)]);
        async Task<List<JsonElement>> ValueAsync(string key)
        {
            var pages = await PagesAsync($"{Api}/v1/keys/value?limit=400&key={key}");
            Assert.Equal((key, 2), (key, pages.Count));
            return pages;
        }

        Assert.Equal(text, string.Concat((await ValueAsync("text")).Select(page => Text(page, "value"))));
        Assert.Equal(numbers, All(await ValueAsync("list"), "items").Select(item => Text(item, "value")));
        Assert.Equal(numbers.Select(number => number + ".5"), All(await ValueAsync("zset"), "items").Select(item => Text(item, "score")));
        AssertSame(numbers, All(await ValueAsync("set"), "items"), "value");
        AssertSame(numbers, All(await ValueAsync("hash"), "items"), "field");
        Assert.Equal(
            Enumerable.Repeat((4096, "600000"), 4),
            All(await ValueAsync("wide"), "items").Select(item => (Text(item, "value").Length, Text(item, "valueBytes"))));
    }

    private async Task KeepsToTheRightsAsync()
    {
        await _cluster.RunAsync("HSET", "cart:hash", "f", "v");
        foreach (var (root, login) in new[] { (Api, GuardedCluster.Basic("shop", "s")), (_cluster.Gateway, _cluster.Token) })
        {
            var keys = All(await PagesAsync(root + "/v1/keys", login), "keys");
            AssertSame(Carts.Append("cart:hash"), keys, "key");
            Assert.DoesNotContain(keys, key => key.TryGetProperty("ttlMs", out _));
            await ExpectAsync(200, "\"value\":\"v\"", root + "/v1/keys/value?key=cart:1", login);
            await ExpectAsync(403, "lacks +hscan", root + "/v1/keys/value?key=cart:hash", login);
            foreach (var key in new[] { "secret", "drop:1", "absent" })
            {
                await ExpectAsync(403, "lacks a pattern", $"{root}/v1/keys/value?key={key}", login);
            }
        }

        await ExpectAsync(403, "lacks +scan", Api + "/v1/keys", GuardedCluster.Basic("noscan", "n"));
        await _cluster[0].LogsAsync("audit: refused user=noscan address=127.0.0.1 action=\"GET /v1/keys\"");
        Assert.DoesNotContain("no permission", _cluster[0].Log + _cluster[1].Log, StringComparison.Ordinal);
    }

    private async Task RefusesBadInputAsync()
    {
        await ExpectAsync(404, "unknown_key", Api + "/v1/keys/value?key=absent");
        await ExpectAsync(404, "unknown_key", Api + "/v1/keys/value?ref=0-" + new string('0', 64));
        foreach (var target in "?cursor=-1 ?limit=0 ?pattern=%5Cx4 /value?key=a%5C /value?ref=x /value?key=a&ref=b".Split(' '))
        {
            await ExpectAsync(400, "bad_parameter", $"{Api}/v1/keys{target}");
        }
    }

    private async Task RunsInfluxQlAsync()
    {
        var create = Api + "/query?q=CREATE+DATABASE+d";
        Assert.Equal(
            403, (await _cluster.SendAsync(create, AdminLogin, HttpMethod.Post, "https://other.example")).Status);
        Assert.Equal(403, (await _cluster.SendAsync(create, _cluster.Token, HttpMethod.Post)).Status);
        Assert.Equal(200, (await _cluster.SendAsync(create, AdminLogin, HttpMethod.Post, Api)).Status);
        await ExpectAsync(200, "\"values\":[[\"d\"]]", Api + "/query?q=SHOW+DATABASES", _cluster.Token);
        await ExpectAsync(400, "{\"error\":\"error parsing query", Api + "/query?q=SELEC");
        await ExpectAsync(503, "time series are off", _cluster[1].Api + "/query?q=SHOW+DATABASES");
    }

    private async Task BoundsTheWorkAsync()
    {
        await _cluster.RunAsync(["MSET", .. Numbers(110_000).SelectMany(number => new[] { "{b}" + number, "" })]);
        var pages = await PagesAsync(Api + "/v1/keys?pattern=nothing*");
        Assert.True(pages.Count > 1, "one request examined all keys");
        Assert.Empty(All(pages, "keys"));
    }

    private async Task NamesAShardThatIsDownAsync()
    {
        await _cluster[1].StopAsync();
        var lost = Array.FindAll(Carts, key => HashSlot.Of(Encoding.UTF8.GetBytes(key)) is >= 4000 and < 12000);
        var pages = await PagesAsync(Api + "/v1/keys?pattern=cart:[0-9]*");
        AssertSame(Carts.Except(lost), All(pages, "keys"), "key");
        var gap = Assert.Single(pages, page => page.TryGetProperty("unavailable", out _)).GetProperty("unavailable");
        Assert.Equal(("4000", "11999"), (Text(gap, "firstSlot"), Text(gap, "lastSlot")));
        Assert.Contains(_cluster[1].Address, Text(gap, "reason"), StringComparison.Ordinal);
        await ExpectAsync(503, "keys_unavailable", $"{Api}/v1/keys/value?key={lost[0]}");
    }

    private async Task ExpectAsync(int status, string text, string url, string login = AdminLogin)
    {
        var reply = await _cluster.SendAsync(url, login);
        Assert.True(reply.Status == status && reply.Body.Contains(text, StringComparison.Ordinal), $"{url}: {reply}");
    }

    private async Task<List<JsonElement>> PagesAsync(string url, string login = AdminLogin)
    {
        List<JsonElement> pages = [];
        for (var cursor = "0"; cursor is not null;)
        {
            var reply = await _cluster.SendAsync($"{url}{(url.Contains('?') ? '&' : '?')}cursor={cursor}", login);
            Assert.True(reply.Status == 200, $"{url}: {reply}");
            pages.Add(reply.Json);
            cursor = reply.Json.TryGetProperty("next", out var next) ? next.GetString() : null;
        }

        return pages;
    }
}
