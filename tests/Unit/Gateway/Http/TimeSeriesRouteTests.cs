using System.Net;
using Trefoil.Gateway.Http;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Http;

/// <summary>What clients of InfluxDB 1.x get from a gateway.</summary>
public sealed class TimeSeriesRouteTests
{
    private const string Timed = "room t=1 5\n";

    [Theory]
    [InlineData("GET", "/ping", "204 No Content")]
    [InlineData("GET", "/health", "200 OK")]
    [InlineData("POST", "/write?db=house&precision=s", "204 No Content")]
    [InlineData("POST", "/api/v2/write?bucket=house", "400 Bad Request")]
    [InlineData("DELETE", "/api/v2/buckets/house%2Fweek", "204 No Content")]
    [InlineData("GET", "/query?db=house&q=SHOW%20DATABASES", "200 OK")]
    public async Task Requests_and_answers_pass_as_they_are(string method, string target, string status)
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer(status, status.StartsWith("204", StringComparison.Ordinal) ? "" : "{\"error\":\"partial write\"}\n", "X-Influxdb-Version: 1.8.10-trefoil\r\n"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);

        using var answer = await gateway.SendAsync(new HttpMethod(method), target, method == "POST" ? new StringContent(Timed) : null);

        Assert.Equal((status[..3], "1.8.10-trefoil"), ($"{(int)answer.StatusCode}", answer.Headers.GetValues("X-Influxdb-Version").Single()));
        Assert.Equal(status.StartsWith("204", StringComparison.Ordinal) ? "" : "{\"error\":\"partial write\"}\n", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("/write?db=house", Timed, true)]
    [InlineData("/api/v2/write?bucket=house", Timed, true)]
    [InlineData("/write?db=house", "room t=1", false)]
    [InlineData("/api/v3/write_lp?db=house", Timed, true)]
    [InlineData("/api/v3/write_lp?db=house", "room t=1", false)]
    [InlineData("/api/v2/delete?bucket=house", "{}", false)]
    [InlineData("/api/v2/buckets", "{}", false)]
    [InlineData("/api/v1/prom/write?db=house", "room t=1", true)]
    [InlineData("/api/v1/prom/read?db=house&q=DROP%20DATABASE%20house", "", true)]
    [InlineData("/query?q=SELECT%20t%20FROM%20room", "", true)]
    [InlineData("/query?q=CREATE%20DATABASE%20house", "", false)]
    public async Task What_may_have_been_done_is_asked_of_another_node_if_twice_is_as_good_as_once(string target, string body, bool mayRepeat)
    {
        var hangUps = 1;
        string Play(string _) => Interlocked.Decrement(ref hangUps) >= 0 ? "" : ScriptedApi.Answer("204 No Content");
        await using var one = new ScriptedApi(Play);
        await using var other = new ScriptedApi(Play);
        await using var gateway = await ServedGateway.StartAsync([one.Port, other.Port]);

        using var answer = await gateway.PostAsync(target, body);

        Assert.Equal((mayRepeat ? HttpStatusCode.NoContent : HttpStatusCode.BadGateway, mayRepeat ? 2 : 1), (answer.StatusCode, one.Heard.Count + other.Heard.Count));
        Assert.Equal(!mayRepeat, answer.Headers.Contains("X-Influxdb-Error"));
    }

    [Fact]
    public async Task The_gateway_answers_OPTIONS_itself_and_lets_only_listed_origins_in()
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("500 Unexpected"));
        await using var gateway = await ServedGateway.StartAsync(
            [node.Port], new() { CorsOrigins = ["https://app.example"] });
        Task<HttpResponseMessage> AskAsync(string path, string origin) => gateway.SendAsync(
            HttpMethod.Options, path, null, ("Origin", origin), ("Access-Control-Request-Method", "POST"));
        foreach (var path in new[] { "/query", "/write", "/ping" })
        {
            using var plain = await gateway.SendAsync(HttpMethod.Options, path, null);
            using var listed = await AskAsync(path, "https://app.example");
            using var foreign = await AskAsync(path, "https://other.example");

            Assert.Equal([200, 200, 403], new[] { plain, listed, foreign }.Select(answer => (int)answer.StatusCode));
            Assert.Equal("https://app.example", listed.Headers.GetValues("Access-Control-Allow-Origin").Single());
            Assert.Contains("Content-Encoding", listed.Headers.GetValues("Access-Control-Allow-Headers").Single(),
                StringComparison.Ordinal);
        }

        Assert.Empty(node.Heard);
    }

    [Fact]
    public async Task A_query_in_a_form_is_asked_again_too()
    {
        var hangUps = 1;
        await using var node = new ScriptedApi(_ => hangUps-- > 0 ? "" : ScriptedApi.Answer("200 OK"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        using var reading = new FormUrlEncodedContent(new Dictionary<string, string> { ["q"] = "SELECT t FROM room" });
        using var changing = new FormUrlEncodedContent(new Dictionary<string, string> { ["q"] = "DROP DATABASE house" });

        using var read = await gateway.SendAsync(HttpMethod.Post, "/query", reading);
        hangUps = 1;
        using var changed = await gateway.SendAsync(HttpMethod.Post, "/query", changing);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.BadGateway), (read.StatusCode, changed.StatusCode));
    }

    [Fact]
    public async Task A_batch_of_a_megabyte_survives_the_node_that_hangs_up_on_it()
    {
        var hangUps = 1;
        await using var node = new ScriptedApi(_ => hangUps-- > 0 ? "" : ScriptedApi.Answer("204 No Content"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        var batch = string.Concat(Enumerable.Repeat(Timed, 100_000));

        using var answer = await gateway.PostAsync("/write?db=house", batch);

        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        Assert.All(node.Heard, heard => Assert.EndsWith("\r\n\r\n" + batch, heard, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_body_that_is_too_long_to_hold_flows_through_and_one_that_no_node_takes_is_refused()
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("204 No Content"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        var long1 = new string('#', 6 << 20);

        using var passed = await gateway.PostAsync("/write?db=house", long1);
        using var refused = await gateway.SendAsync(HttpMethod.Post, "/write?db=house", new ByteArrayContent(new byte[(32 << 20) + 1]), ("Expect", "100-continue"));

        Assert.Equal((HttpStatusCode.NoContent, HttpStatusCode.RequestEntityTooLarge), (passed.StatusCode, refused.StatusCode));
        Assert.EndsWith("\r\n\r\n" + long1, Assert.Single(node.Heard), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("256mb", 3)]
    [InlineData("1mb", 1)]
    public async Task A_body_is_sent_again_only_if_there_was_memory_to_hold_it(string memory, int attempts)
    {
        var limits = ConfigKeys.Find("max_body_memory")!.Set(new NodeConfig(), memory, out _)!.Limits.Http;
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("503 Service Unavailable"));
        await using var gateway = await ServedGateway.StartAsync([node.Port], new() { Limits = limits });

        using var answer = await gateway.PostAsync("/write?db=house", Timed + new string('#', 2 << 20));

        Assert.Equal((HttpStatusCode.ServiceUnavailable, attempts), (answer.StatusCode, node.Heard.Count));
    }

    [Fact]
    public async Task Each_part_of_a_chunked_answer_arrives_before_the_next_is_there()
    {
        await using var node = new ScriptedApi(_ => "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n6\r\n{\"a\"}\n\r\n");
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        using var answer = await gateway.GetAsync("/query?chunked=true&q=SELECT%20t%20FROM%20room");
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));

        Assert.Equal("{\"a\"}", await lines.ReadLineAsync(TestContext.Current.CancellationToken));
        await node.SayAsync("6\r\n{\"b\"}\n\r\n0\r\n\r\n");
        Assert.Equal("{\"b\"}", await lines.ReadLineAsync(TestContext.Current.CancellationToken));
        Assert.Null(await lines.ReadLineAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    [Slow]
    public async Task A_long_query_is_left_to_its_node_and_one_at_a_frozen_node_goes_to_another()
    {
        var clock = new FakeClock();
        var isFrozen = false;
        await using var slow = new ScriptedApi(request => (IsPing: request.StartsWith("GET /ping ", StringComparison.Ordinal), isFrozen) switch
        {
            (IsPing: true, isFrozen: false) => ScriptedApi.Answer("204 No Content"),
            (IsPing: false, isFrozen: true) => ScriptedApi.Answer("200 OK"), // it plays the other node too
            _ => null,
        });
        await using var gateway = await ServedGateway.StartAsync([slow.Port], time: clock);
        var query = gateway.GetAsync("/query?q=SELECT%20t%20FROM%20room");

        await clock.PassAsync(TimeSpan.FromSeconds(6));
        Assert.False(query.IsCompleted);
        Assert.Single(slow.Heard);

        isFrozen = true;
        await clock.PassUntilAsync("it is asked again", () => query.IsCompleted);
        using var answer = await query;
        Assert.Equal((HttpStatusCode.OK, 2), (answer.StatusCode, slow.Heard.Count));
    }

    [Fact]
    public async Task Overload_is_told_in_a_way_after_which_agents_keep_their_batch_and_health_is_never_limited()
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("204 No Content"));
        await using var gateway = await ServedGateway.StartAsync([node.Port], new HttpGatewayOptions { WritesPerSecond = 1, ReadsPerSecond = 1 }, new FakeClock());
        for (var i = 0; i < 2; i++)
        {
            using var written = await gateway.PostAsync("/write?db=house", Timed);
            Assert.Equal(HttpStatusCode.NoContent, written.StatusCode);
        }

        using var refused = await gateway.PostAsync("/write?db=house", Timed);
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "1"), (refused.StatusCode, refused.Headers.GetValues("Retry-After").Single()));
        Assert.StartsWith("{\"error\":\"Rate limit exceeded.", await refused.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        for (var i = 0; i < 5; i++)
        {
            using var health = await gateway.GetAsync("/ping");
            Assert.Equal(HttpStatusCode.NoContent, health.StatusCode);
        }
    }

    [Fact]
    public async Task Without_a_node_a_write_is_answered_503_as_influxdb_would()
    {
        await using var gateway = await ServedGateway.StartAsync([Loopback.FreePort()]);
        using var answer = await gateway.PostAsync("/write?db=house", "room t=1");
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "application/json"), (answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
        Assert.Contains("No node of the cluster can be reached.", answer.Headers.GetValues("X-Influxdb-Error").Single(), StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_keep_no_time_series_are_not_asked_where_others_say_that_they_do()
    {
        NodeRecord Node(ulong id, int port, bool keeps) =>
            new() { Id = new NodeId(id, id), Endpoints = new NodeEndpoints("n", LineProtocolPort: port), KeepsTimeSeries = keeps };
        IEnumerable<int> PortsOf(params NodeRecord[] nodes) =>
            new TimeSeriesRoute(new())
                .NodesOf(Topology.Fixed(nodes, [.. nodes.Select(_ => Array.Empty<SlotRange>())], new ClusterId(1, 1), "c"))
                .Select(node => node.Port);

        Assert.Equal([2], PortsOf(Node(1, 1, keeps: false), Node(2, 2, keeps: true), Node(3, 0, keeps: false)));
        Assert.Equal([1, 2], PortsOf(Node(1, 1, keeps: false), Node(2, 2, keeps: false), Node(3, 0, keeps: false)));
    }
}
