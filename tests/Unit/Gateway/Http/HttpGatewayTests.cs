using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.Assertions.Lenses;
using Trefoil.Gateway.Http;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Http;

public sealed class HttpGatewayTests
{
    /// <summary>More than the gateway holds back.</summary>
    private static readonly string LongPart = new('x', 2 * NodeAnswer.MostPart);

    private static readonly string BegunAnswer =
        $"HTTP/1.1 200 OK\r\nContent-Length: {LongPart.Length + "whole".Length}\r\n\r\n{LongPart}";

    [Fact]
    public async Task A_request_and_its_answer_pass_as_they_are_with_an_identity()
    {
        await using var node = new ScriptedApi(_ => "HTTP/1.1 410 Gone\r\nContent-Type: application/problem+json\r\nX-Trefoil-Hlc: 1-2-3\r\nContent-Length: 4\r\n\r\ngone");
        await using var gateway = await ServedGateway.StartAsync([node.Port]);

        using var answer = await gateway.GetAsync("/v1/query?subject=a%2Fb&x=%7e");

        Assert.Equal((HttpStatusCode.Gone, "gone", "1-2-3"), (answer.StatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), answer.Headers.GetValues("X-Trefoil-Hlc").Single()));
        var heard = Assert.Single(node.Heard);
        Assert.StartsWith("GET /v1/query?subject=a%2Fb&x=%7e HTTP/1.1\r\n", heard, StringComparison.Ordinal);
        Assert.Contains($"\r\nX-Request-Id: {answer.Headers.GetValues("X-Request-Id").Single()}\r\n", heard, StringComparison.OrdinalIgnoreCase);
        Assert.Matches("\r\ntraceparent: 00-[0-9a-f]{32}-[0-9a-f]{16}-00\r\n", heard);
        Assert.Matches(@"\r\nX-Request-Timeout: 5\.000\r\n", heard);
    }

    [Fact]
    public async Task A_query_may_name_as_many_agents_as_trust_allows()
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("200 OK"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        var trust = string.Join(',', Enumerable.Range(0, AgentTrust.MaxAgents).Select(i => $"{i:x64}:0.500000"));

        using var answer = await gateway.GetAsync($"/v1/query?subject=a&trust={Uri.EscapeDataString(trust)}");

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task What_may_have_been_done_is_sent_again_only_if_twice_is_as_good_as_once()
    {
        var hangUps = 1;
        await using var node = new ScriptedApi(_ => hangUps-- > 0 ? "" : "HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n");
        await using var gateway = await ServedGateway.StartAsync([node.Port]);

        using var posted = await gateway.PostAsync("/v1/assertions", "{\"subject\":\"a\"}");
        Assert.Equal((HttpStatusCode.Created, 2), (posted.StatusCode, node.Heard.Count));

        hangUps = 1;
        using var voted = await gateway.PostAsync("/v1/votes", "{}");
        Assert.Equal((HttpStatusCode.BadGateway, 3), (voted.StatusCode, node.Heard.Count));
        Assert.Equal("upstream_failed", (await voted.Content.ReadFromJsonAsync<Dictionary<string, object>>(TestContext.Current.CancellationToken))!["code"].ToString());
    }

    [Fact]
    public async Task A_node_whose_disk_hangs_is_no_failure_while_another_is_there()
    {
        await using var node = new ScriptedApi(_ => "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        await using var hung = new ScriptedApi(
            _ => "HTTP/1.1 503 No\r\nX-Trefoil-Disk-Stalled: 1\r\nContent-Length: 0\r\n\r\n");
        await using var gateway = await ServedGateway.StartAsync([node.Port, hung.Port]);

        for (var i = 0; i < 100; i++) // more than the budget of retries would cover
        {
            using var voted = await gateway.PostAsync("/v1/votes", "{}");
            Assert.Equal(HttpStatusCode.OK, voted.StatusCode);
        }
    }

    [Fact]
    public async Task A_node_that_is_gone_is_no_failure_while_another_is_there()
    {
        await using var node = new ScriptedApi(_ => "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
        await using var gateway = await ServedGateway.StartAsync([node.Port, Loopback.FreePort()]);

        for (var i = 0; i < 20; i++)
        {
            using var voted = await gateway.PostAsync("/v1/votes", "{}"); // nobody got it, so even this may go to another
            Assert.Equal(HttpStatusCode.OK, voted.StatusCode);
        }
    }

    [Fact]
    public async Task A_read_that_may_be_stale_goes_to_a_node_whose_release_allows_that()
    {
        await using var old = new ScriptedApi(_ => ScriptedApi.Answer("400 Bad Request"));
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("200 OK"));
        await using var gateway = await ServedGateway.StartAsync([old.Port, node.Port]);
        await using var another = await ServedGateway.StartAsync([old.Port]);

        for (var i = 0; i < 20; i++)
        {
            using var answer = await gateway.GetAsync("/v1/query?stale=true", ("X-Request-Timeout", "60"));
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        using var refused = await another.GetAsync("/v1/query?stale=true");
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
    }

    [Fact]
    public async Task A_node_that_the_others_think_dead_is_asked_when_nobody_else_is_left()
    {
        await using var dead = new ScriptedApi(_ => ScriptedApi.Answer("200 OK", "dead"));
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("200 OK", "alive"));
        await using var gateway = await ServedGateway.StartAsync([node.Port, dead.Port], dead: 1);
        await using var another = await ServedGateway.StartAsync([dead.Port], dead: 0);

        for (var i = 0; i < 20; i++)
        {
            // Whoever owns the subject, and whichever of the two kinds of requests it is.
            Assert.Equal("alive", await TextAsync(gateway, i % 2 == 0 ? $"/v1/query?subject=s{i}" : "/query?q=SHOW+DATABASES"));
        }

        Assert.Equal("dead", await TextAsync(another, "/v1/query"));

        static Task<string> TextAsync(ServedGateway gateway, string target) => gateway.Http.GetStringAsync(new Uri(target, UriKind.Relative), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_silent_node_costs_the_callers_time_and_no_more()
    {
        await using var node = new ScriptedApi(_ => null);
        await using var gateway = await ServedGateway.StartAsync([node.Port]);

        using var late = await gateway.GetAsync("/v1/query", ("X-Request-Timeout", "0.3"));
        Assert.Equal(HttpStatusCode.GatewayTimeout, late.StatusCode);
        using var wrong = await gateway.GetAsync("/v1/query", ("X-Request-Timeout", "soon"));
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
    }

    [Fact]
    public async Task Pages_of_other_origins_and_greedy_clients_are_refused_and_health_never()
    {
        await using var node = new ScriptedApi(_ => "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        await using var gateway = await ServedGateway.StartAsync([node.Port], new HttpGatewayOptions { CorsOrigins = ["https://app.example"], ReadsPerSecond = 1 }, new FakeClock());

        using var known = await gateway.GetAsync("/v1/query", ("Origin", "https://app.example"));
        Assert.Equal("https://app.example", known.Headers.GetValues("Access-Control-Allow-Origin").Single());
        using var unknown = await gateway.GetAsync("/v1/query", ("Origin", "https://evil.example"));
        Assert.False(unknown.Headers.Contains("Access-Control-Allow-Origin"));

        using var tooMany = await gateway.GetAsync("/v1/query");
        Assert.Equal((HttpStatusCode.TooManyRequests, "0", "1"), (tooMany.StatusCode, tooMany.Headers.GetValues("RateLimit-Remaining").Single(), tooMany.Headers.GetValues("Retry-After").Single()));
        foreach (var path in new[] { "/healthz", "/readyz", "/metrics" })
        {
            using var health = await gateway.GetAsync(path);
            Assert.Equal(HttpStatusCode.OK, health.StatusCode);
        }
    }

    [Fact]
    public async Task Clients_at_one_address_are_told_apart_only_by_credentials_that_a_node_has_accepted()
    {
        var header = "X-Trefoil-User: ann\r\n";
        await using var node = new ScriptedApi(_ => $"HTTP/1.1 200 OK\r\n{header}Content-Length: 0\r\n\r\n");
        await using var gateway = await ServedGateway.StartAsync([node.Port], new HttpGatewayOptions { ReadsPerSecond = 1 }, new FakeClock());
        async Task<int> AskAsync(string key)
        {
            using var answer = await gateway.GetAsync("/v1/query", ("Authorization", "Bearer " + key));
            return (int)answer.StatusCode;
        }

        Assert.Equal(200, await AskAsync("ann"));
        header = "";
        Assert.Equal((200, 429, 429), (await AskAsync("made-up"), await AskAsync("another"), await AskAsync("made-up")));
        Assert.Equal((200, 200, 429), (await AskAsync("ann"), await AskAsync("ann"), await AskAsync("ann")));
    }

    [Fact]
    public async Task A_write_without_a_body_is_not_sent_again_when_its_node_hangs_up()
    {
        var isOver = false;
        await using var node = new ScriptedApi(_ => isOver ? "" : ScriptedApi.Answer("200 OK"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        using var first = await gateway.SendAsync(HttpMethod.Post, "/v1/admin/sync", null); // leaves an open connection

        isOver = true;
        using var second = await gateway.SendAsync(HttpMethod.Post, "/v1/admin/sync", null);

        Assert.Equal((HttpStatusCode.BadGateway, 2), (second.StatusCode, node.Heard.Count));
    }

    [Fact]
    public async Task A_refusal_after_an_unanswered_attempt_says_that_the_outcome_is_unknown()
    {
        var attempts = 0;
        await using var node = new ScriptedApi(_ => ++attempts == 1 ? "" : ScriptedApi.Answer("503 Nothing Was Stored"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);

        using var answer = await gateway.PostAsync("/v1/assertions", "{}");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.Contains("the outcome is unknown", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_client_that_is_slow_to_send_does_not_use_up_the_time_of_the_nodes()
    {
        var clock = new FakeClock();
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("201 Created"));
        await using var gateway = await ServedGateway.StartAsync([node.Port], time: clock);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, gateway.Port, TestContext.Current.CancellationToken);
        var stream = client.GetStream();

        await stream.WriteAsync("POST /v1/assertions HTTP/1.1\r\nHost: g\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
        Assert.StartsWith("HTTP/1.1 100 ", await SomeAsync(stream), StringComparison.Ordinal); // the gateway waits for the body
        clock.Advance(TimeSpan.FromMinutes(1));
        await stream.WriteAsync("{}"u8.ToArray(), TestContext.Current.CancellationToken);

        Assert.StartsWith("HTTP/1.1 201 ", await SomeAsync(stream), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_client_does_wrong_in_a_long_body_is_not_held_against_the_node()
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("201 Created"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        var chunk = new byte[70_000]; // more than is held, so it is on its way to the node when the mistake comes
        for (var i = 0; i < 4; i++)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, gateway.Port, TestContext.Current.CancellationToken);
            var stream = client.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"POST /v1/votes HTTP/1.1\r\nHost: g\r\nTransfer-Encoding: chunked\r\n\r\n{chunk.Length:x}\r\n"), TestContext.Current.CancellationToken);
            await stream.WriteAsync(chunk, TestContext.Current.CancellationToken);
            await stream.WriteAsync("\r\nno length\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
            Assert.StartsWith("HTTP/1.1 400 ", await SomeAsync(stream), StringComparison.Ordinal);
        }

        var metrics = await gateway.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Contains("trefoil_gateway_open_circuits 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("trefoil_gateway_pending_requests 0\n", metrics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/assertions", "{}", 200)]
    [InlineData("/write?db=d", "m v=1 1", 200)]
    [InlineData("/write?db=d", "m v=1", 500)]
    public async Task A_silent_node_is_given_up_within_two_seconds(string target, string body, int status)
    {
        var (clock, probes) = (new FakeClock(), 0);
        await using var node = new ScriptedApi(request =>
        {
            var isProbe = request.StartsWith("GET ", StringComparison.Ordinal);
            var playsOtherNode = Interlocked.Add(ref probes, isProbe ? 1 : 0) > 0 && !isProbe;
            return playsOtherNode ? ScriptedApi.Answer("200 OK") : null;
        });
        await using var gateway = await ServedGateway.StartAsync([node.Port], time: clock);
        var write = gateway.PostAsync(target, body);
        await Eventually.True("the node is asked", () => node.Heard.Count == 1, TimeSpan.FromSeconds(20));

        clock.Advance(TimeSpan.FromMilliseconds(600));
        await Eventually.True("the node is probed", () => probes == 1, TimeSpan.FromSeconds(20));
        clock.Advance(TimeSpan.FromMilliseconds(1100));
        var leftMs = 300;
        await Eventually.True("the client is answered", () =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(leftMs-- > 0 ? 1 : 0));
            return write.IsCompleted;
        }, TimeSpan.FromSeconds(20));

        using var answer = await write;
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("/v1/query", null, 200)]
    [InlineData("/v1/assertions", "{}", 200)]
    [InlineData("/query?q=SELECT%20t%20FROM%20room", null, 200)]
    [InlineData("/query?q=DROP%20DATABASE%20house", "", 502)]
    public async Task A_short_answer_that_breaks_off_counts_as_none(string target, string? body, int status)
    {
        var breaks = 1;
        string Play(string _) => Interlocked.Decrement(ref breaks) >= 0
            ? "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n" + ScriptedApi.ThenHangUp
            : ScriptedApi.Answer("200 OK", "whole");
        await using var one = new ScriptedApi(Play);
        await using var other = new ScriptedApi(Play);
        await using var gateway = await ServedGateway.StartAsync([one.Port, other.Port]);

        using var answer = await (body is null ? gateway.GetAsync(target) : gateway.PostAsync(target, body));

        var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Contains(status == 200 ? "whole" : "the outcome is unknown", text, StringComparison.Ordinal);
        Assert.DoesNotContain("half", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_whose_node_freezes_in_the_middle_is_broken_off()
    {
        var clock = new FakeClock();
        await using var node = new ScriptedApi(request => request.Contains("/healthz", StringComparison.Ordinal) ? null : BegunAnswer);
        await using var gateway = await ServedGateway.StartAsync([node.Port], time: clock);
        using var answer = await gateway.GetAsync("/v1/query");
        var reading = answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);

        await Eventually.True("the client is told", () => Passes(clock, reading), TimeSpan.FromSeconds(20));

        await Assert.ThrowsAsync<HttpRequestException>(() => reading);
    }

    [Fact]
    [Slow]
    public async Task An_answer_that_takes_its_time_is_waited_for_while_its_node_is_there()
    {
        var clock = new FakeClock();
        await using var node = new ScriptedApi(request => request.Contains("/healthz", StringComparison.Ordinal) ? ScriptedApi.Answer("200 OK") : BegunAnswer);
        await using var gateway = await ServedGateway.StartAsync([node.Port], time: clock);
        using var answer = await gateway.GetAsync("/v1/query");
        var reading = answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);

        await clock.PassAsync(TimeSpan.FromSeconds(6));
        Assert.False(reading.IsCompleted);
        await node.SayAsync("whole");

        Assert.Equal(LongPart + "whole", await reading);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(401)]
    public async Task A_scrape_waits_for_a_node_that_is_slow_to_check_its_password(int verdict)
    {
        var clock = new FakeClock();
        await using var node = new ScriptedApi(_ => null);
        await using var gateway = await ServedGateway.StartAsync([node.Port], time: clock, isGuarded: true);
        var scrape = gateway.GetAsync("/metrics", ("Authorization", "Bearer password"));
        await Eventually.True("the node is asked", () => node.Heard.Count == 1, TimeSpan.FromSeconds(20));

        clock.Advance(TimeSpan.FromSeconds(4));
        await node.SayAsync(ScriptedApi.Answer($"{verdict} Verdict"));

        using var answer = await scrape;
        Assert.Equal(verdict, (int)answer.StatusCode);
    }

    [Fact]
    public async Task Another_node_is_asked_only_beside_a_read_that_is_slower_than_most()
    {
        var clock = new FakeClock();
        var isSlow = false;
        await using var one = new ScriptedApi(_ => isSlow ? null : ScriptedApi.Answer("200 OK"));
        await using var other = new ScriptedApi(_ => isSlow ? null : ScriptedApi.Answer("200 OK"));
        await using var gateway = await ServedGateway.StartAsync([one.Port, other.Port], time: clock);
        for (var i = 0; i < 200; i++)
        {
            using var quick = await gateway.GetAsync("/v1/query");
        }

        Assert.Equal(200, one.Heard.Count + other.Heard.Count);
        isSlow = true;
        var slow = gateway.GetAsync("/v1/query");
        await Eventually.True("one node has it", () => one.Heard.Count + other.Heard.Count == 201, TimeSpan.FromSeconds(20));
        var (first, second) = (one.Heard.Count, other.Heard.Count);

        await clock.PassUntilAsync("the other has it too", () => one.Heard.Count + other.Heard.Count == 202, stepMs: 1);

        // The answer of the node that was asked first still counts, so the second request was no retry.
        Assert.True(one.Heard.Count > first != other.Heard.Count > second);
        await (one.Heard.Count == first ? one : other).SayAsync(ScriptedApi.Answer("200 OK"));
        Assert.Equal(HttpStatusCode.OK, (await slow).StatusCode);
    }

    [Fact]
    public async Task Who_takes_the_gateway_for_a_proxy_and_sends_a_whole_address_is_served()
    {
        await using var node = new ScriptedApi(_ => ScriptedApi.Answer("200 OK"));
        await using var gateway = await ServedGateway.StartAsync([node.Port]);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, gateway.Port, TestContext.Current.CancellationToken);

        await client.GetStream().WriteAsync("GET http://g/v1/query?subject=a%2Fb HTTP/1.1\r\nHost: g\r\n\r\n"u8.ToArray(), TestContext.Current.CancellationToken);

        Assert.StartsWith("HTTP/1.1 200 ", await SomeAsync(client.GetStream()), StringComparison.Ordinal);
        Assert.StartsWith("GET /v1/query?subject=a%2Fb HTTP/1.1\r\n", Assert.Single(node.Heard), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/query?lens=vote&subject=drug%2Faspirin", "drug/aspirin")]
    [InlineData("/v1/query?prefix=a", null)]
    [InlineData("/v1/assertions", null)]
    public void The_subject_is_found_in_the_query(string target, string? subject) =>
        Assert.Equal(subject, Subjects.InQuery(target) is { } found ? Encoding.UTF8.GetString(found) : null);

    [Theory]
    [InlineData("{\"object\":{\"subject\":\"no\"},\"subject\":\"a/\\u00e9\",\"pre", "a/é")]
    [InlineData("{\"predicate\":\"p\"}", null)]
    [InlineData("{\"subject\":7}", null)]
    [InlineData("{\"subject\":\"cut o", null)]
    [InlineData("not json", null)]
    public void The_subject_is_found_in_the_beginning_of_a_body(string body, string? subject) =>
        Assert.Equal(subject, Subjects.InBody(Encoding.UTF8.GetBytes(body)) is { } found ? Encoding.UTF8.GetString(found) : null);

    /// <summary>A second passes, unless it is over.</summary>
    private static bool Passes(FakeClock clock, Task task)
    {
        if (!task.IsCompleted)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
        }

        return task.IsCompleted;
    }

    private static async Task<string> SomeAsync(NetworkStream stream)
    {
        var buffer = new byte[4096];
        return Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer, TestContext.Current.CancellationToken));
    }
}
