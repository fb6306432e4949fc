using System.Text;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>What is wrong is told, with its place; what is right beside it is stored.</summary>
public sealed class BadInputTests
{
    [Fact]
    public async Task One_malformed_line_of_5000_is_named_and_the_others_are_written()
    {
        await using var store = await ServedStore.StartAsync();
        var lines = string.Concat(Enumerable.Range(1, 5000).Select(line => line == 3 ? "cpu,host=a value=\"open 3\n" : $"cpu,host=a value={line} {line}\n"));

        Assert.Equal(
            """400 {"error":"partial write: unable to parse 'cpu,host=a value=\"open 3' on line 3: unbalanced quotes: this text has no end dropped=1"}""",
            await store.WriteAsync(lines));
        Assert.Contains("[0,4999]", await store.QueryAsync("SELECT count(value) FROM cpu"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lone_node_refuses_a_point_that_a_cluster_would_refuse()
    {
        await using var store = await ServedStore.StartAsync();

        var answer = await store.WriteAsync($"m s=\"{new string('x', 6 << 20)}\" 1\nm s=\"{new string('x', 1 << 20)}\" 2");

        Assert.Matches("^400 .* on line 1: point too long.* the limit is 2097152 dropped=1", answer);
        Assert.Contains("[0,1]", await store.QueryAsync("SELECT count(s) FROM m"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("j,msg=line\\\nnext v=1 2")]
    [InlineData("j,msg=line\\\r\nnext v=1 2")]
    [InlineData("j a\\\nnext\\\nlast v=1 2")]
    [InlineData("j,msg= s=\"a\nnext v=1 2\n\" 2")]
    [InlineData("j v=x,s=\"\\\"\nnext v=1 2\n\"")]
    public async Task No_line_of_a_refused_point_becomes_a_point(string point)
    {
        await using var store = await ServedStore.StartAsync();

        Assert.EndsWith("dropped=1\"}", await store.WriteAsync($"{point}\nok v=1 1"));
        Assert.Contains("\"values\":[[\"ok\"]]", await store.QueryAsync("SHOW MEASUREMENTS"));
    }

    /// <summary>The values are those of influxd.</summary>
    [Theory]
    [InlineData("", "", """[["a","float"]]""")]
    [InlineData("", "&rp=o", """[["b","integer"]]""")]
    [InlineData("FROM o./m/", "", """[["b","integer"]]""")]
    [InlineData("FROM o.m, m", "", """[["a","float"],["b","integer"]]""")]
    [InlineData("FROM x.m", "", "retention policy not found: x")]
    public async Task Field_keys_are_those_of_one_retention_policy(string from, string parameter, string shown)
    {
        await using var store = await ServedStore.StartAsync();
        await store.QueryAsync("CREATE RETENTION POLICY o ON db DURATION INF REPLICATION 1");
        await store.WriteAsync("m a=1");
        await store.WriteAsync("m b=1i", "&rp=o");

        Assert.Contains(shown, await store.QueryAsync($"SHOW FIELD KEYS {from}", parameter));
    }

    [Fact]
    public async Task A_field_of_another_type_is_named_and_the_others_are_written()
    {
        await using var store = await ServedStore.StartAsync();

        Assert.Equal(
            """400 {"error":"partial write: field type conflict: input field \"v\" on measurement \"m\" is type string, already exists as type float (line 2) dropped=1"}""",
            await store.WriteAsync("m v=1 1\nm v=\"1\" 2\nm v=3 3"));
        Assert.Contains("[[1,1],[3,3]]", await store.QueryAsync("SELECT v FROM m"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/write", "400 {\"error\":\"database is required\"}")]
    [InlineData("/write?db=none", "404 {\"error\":\"database not found: \\\"none\\\"\"}")]
    [InlineData("/write?db=db&rp=none", "404 {\"error\":\"retention policy not found: none\"}")]
    [InlineData("/write?db=db&precision=d", "400 {\"error\":\"invalid precision \\\"d\\\": it is ns, u, ms, s, m or h\"}")]
    [InlineData("/write?db=db&consistency=most", "400 {\"error\":\"invalid consistency level: it is any, one, quorum or all\"}")]
    [InlineData("/api/v2/write?org=o", "400 {\"error\":\"bucket is required: database/policy, or database\","
        + "\"code\":\"invalid\",\"message\":\"bucket is required: database/policy, or database\"}")]
    [InlineData("/api/v2/write?org=o&bucket=db/autogen", "204")]
    public async Task A_write_names_what_is_there(string target, string answer)
    {
        await using var store = await ServedStore.StartAsync();

        Assert.Equal(answer, await store.SendAsync(HttpMethod.Post, target, new StringContent("m v=1")));
    }

    [Theory]
    [InlineData("SELECT mean(v) FROM m GROUP BY time(0s)", "GROUP BY")]
    [InlineData("SELECT mean(v) FROM m WHERE time >= 0 AND time < 1000000000s GROUP BY time(1s)", "max-select-buckets limit exceeded: (1000000000/1000000)")]
    [InlineData("SELECT v FROM", "error parsing query: found EOF, expected identifier")]
    [InlineData("", "missing required parameter")]
    public async Task A_question_that_cannot_be_answered_says_why(string query, string answer)
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync("m v=1 1");

        Assert.Contains(answer, await store.QueryAsync(query), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_series_too_many_is_refused_and_known_ones_go_on()
    {
        await using var store = await ServedStore.StartAsync(new TimeSeriesOptions { MaxSeriesPerDatabase = 2 });

        Assert.Matches("^400 .*(max-series|series).*line 3.*dropped=1", await store.WriteAsync("m,t=1 v=1 1\nm,t=2 v=1 1\nm,t=3 v=1 1\nm,t=1 v=2 2"));
        Assert.Contains("[0,3]", await store.QueryAsync("SELECT count(v) FROM m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_is_bounded_also_once_it_is_unpacked()
    {
        await using var store = await ServedStore.StartAsync();
        var packed = new MemoryStream();
        await using (var gzip = new System.IO.Compression.GZipStream(packed, System.IO.Compression.CompressionLevel.Fastest, leaveOpen: true))
        {
            var line = Encoding.ASCII.GetBytes("# " + new string('x', (1 << 20) - 3) + "\n");
            for (var i = 0; i <= WriteBody.MaxBytes >> 20; i++)
            {
                await gzip.WriteAsync(line, TestContext.Current.CancellationToken);
            }
        }

        var body = new ByteArrayContent(packed.ToArray());
        body.Headers.ContentEncoding.Add("gzip");
        Assert.StartsWith("413 ", await store.SendAsync(HttpMethod.Post, "/write?db=db", body), StringComparison.Ordinal);

        var torn = new ByteArrayContent(packed.ToArray()[..100]);
        torn.Headers.ContentEncoding.Add("gzip");
        Assert.StartsWith("400 ", await store.SendAsync(HttpMethod.Post, "/write?db=db", torn), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Until_the_store_is_open_every_answer_says_so_and_agents_try_again()
    {
        await using var store = await ServedStore.StartingAsync();

        Assert.StartsWith("503 ", await store.WriteAsync("m v=1"), StringComparison.Ordinal);
        Assert.StartsWith("503 ", await store.SendAsync(HttpMethod.Get, "/ping"), StringComparison.Ordinal);
        Assert.Contains("\"status\":\"fail\"", await store.SendAsync(HttpMethod.Get, "/health"), StringComparison.Ordinal);
        store.Open(new TimeSeriesOptions());
        Assert.Equal("204", await store.SendAsync(HttpMethod.Get, "/ping"));
        Assert.Contains("\"status\":\"pass\"", await store.SendAsync(HttpMethod.Get, "/health"), StringComparison.Ordinal);
    }
}
