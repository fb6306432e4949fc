using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage.Files;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>Each setting of a limit takes effect on a running node, and the refusal names it.</summary>
public sealed class LimitSettingsTests : IDisposable
{
    private const string Write = "/write?db=d";
    private const string Batch = "/v1/assertions:batch";

    private readonly ShiftedClock _clock = new();
    private readonly EmbeddedNodes _nodes;
    private readonly HttpClient _http =
        new(new SocketsHttpHandler { Expect100ContinueTimeout = EmbeddedNodes.Deadline });

    public LimitSettingsTests() => _nodes = new() { Time = _clock };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _nodes.Dispose();
    }

    [Fact]
    public async Task Lowered_limits_refuse_what_exceeds_them()
    {
        var node = Config(
            "max_body_size=2kb", "max_batch_size=4kb", "max_batch_lines=3", "max_claims_per_answer=2",
            "max_answer_size=1kb", "max_claims_per_proof=1", "max_feeds=1");
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);

        foreach (var port in new[] { node.LineProtocolPort, node.GatewayPort })
        {
            foreach (var isChunked in new[] { false, true })
            {
                Assert.Equal((204, ""), await SendAsync(port, Write, Comment(2048), isChunked));
                Refused(413, "max_body_size", await SendAsync(port, Write, Comment(2049), isChunked));
            }
        }

        Assert.Equal(200, (await SendAsync(node.GatewayPort, "/query?q=SHOW+DATABASES", Comment(5000))).Status);
        Refused(413, "max_batch_size", await SendAsync(node.ApiPort, Batch, Comment(4097)));
        Refused(413, "max_batch_size", await SendAsync(node.GatewayPort, Batch, Comment(2 << 20)));
        Refused(413, "max_batch_lines", await SendAsync(node.ApiPort, Batch, Claims("many", 4)));

        var stored = await SendAsync(node.ApiPort, Batch, Claims("many", 3));
        await SendAsync(node.ApiPort, Batch, Claims("few", 2));
        await SendAsync(node.ApiPort, Batch, Claims("large", 2, new string('x', 1100)));
        Assert.Equal(200, (await SendAsync(node.ApiPort, "/v1/skeptic?subject=few&predicate=p")).Status);
        Refused(422, "max_claims_per_answer", await SendAsync(node.ApiPort, "/v1/skeptic?subject=many&predicate=p"));
        Refused(422, "max_answer_size", await SendAsync(node.ApiPort, "/v1/skeptic?subject=large&predicate=p"));
        Refused(422, "max_claims_per_answer", await SendAsync(
            node.ApiPort, "/v1/diff?subject=many&predicate=p&from=1&to=4000000000000"));
        var id = JsonElement.Parse(stored.Body.Split('\n')[0]).GetProperty("id").GetString();
        Refused(422, "max_claims_per_proof", await SendAsync(node.ApiPort, $"/v1/assertions/{id}/proof"));

        using var feed = await OpenAsync(node.ApiPort, "/v1/feed");
        Refused(503, "max_feeds", await SendAsync(node.ApiPort, "/v1/feed"));
    }

    [Fact]
    public async Task A_gateway_passes_bodies_beyond_the_defaults_once_the_limits_are_raised()
    {
        var node = Config("max_body_size=33mb", "max_batch_size=18mb", "upload_grace_ms=600000");
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);

        Assert.Equal((204, ""), await SendAsync(node.GatewayPort, Write, Comment(33 << 20)));
        Assert.Equal(200, (await SendAsync(node.GatewayPort, Batch, Comment(18 << 20))).Status);
    }

    [Fact]
    public async Task Bodies_that_exceed_their_memory_are_refused_for_now()
    {
        var node = Config("max_body_memory=1mb");
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);
        using var upload = new TcpClient("127.0.0.1", node.LineProtocolPort);
        using var answer = new StreamReader(upload.GetStream());
        var head = $"POST {Write} HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 600000";
        await upload.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head + "\r\n\r\n"), Cancellation);
        Assert.Equal("HTTP/1.1 100 Continue", await answer.ReadLineAsync(Cancellation)); // Its buffer is taken.

        Refused(503, "max_body_memory", await SendAsync(node.LineProtocolPort, Write, Comment(1000)));
    }

    [Fact]
    public async Task A_body_that_exceeds_the_memory_of_all_bodies_is_not_told_to_retry()
    {
        var node = Config("max_body_memory=1mb");
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);

        foreach (var isChunked in new[] { false, true })
        {
            Refused(413, "max_body_memory", await SendAsync(node.LineProtocolPort, Write, Comment(2 << 20), isChunked));
            Refused(413, "max_body_memory", await SendAsync(node.ApiPort, Batch, Comment(2 << 20), isChunked));
        }

        Assert.Equal((204, ""), await SendAsync(node.LineProtocolPort, Write, Comment(1000)));
    }

    [Fact]
    public async Task A_query_beyond_the_concurrent_ones_waits_for_its_turn_unless_it_only_shows_or_kills_queries()
    {
        const string Long = "SELECT mean(v) FROM m WHERE time >= 0 AND time < 600000s GROUP BY time(1s)";
        var node = Config("max_concurrent_queries=1");
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);
        await SendAsync(node.LineProtocolPort, Write, "m v=1 1");

        // The answer exceeds the socket buffers, so the query runs until it is read.
        using var running = await OpenAsync(node.LineProtocolPort, $"/query?db=d&chunked=true&q={Long}");
        var listing = SendAsync(node.LineProtocolPort, "/query?q=SHOW+QUERIES%3BSHOW+DATABASES");
        Assert.Contains("mean", (await SendAsync(node.LineProtocolPort, "/query?q=SHOW+QUERIES")).Body);
        Assert.Contains("no such query id", (await SendAsync(node.LineProtocolPort, "/query?q=KILL+QUERY+99")).Body);
        running.Dispose(); // Reading it to its end could take longer than a query waits for its turn.

        Assert.Contains("SHOW QUERIES", (await listing).Body);
        Assert.DoesNotContain("mean", (await listing).Body);
    }

    [Fact]
    public async Task Hints_beyond_their_size_do_not_count_as_copies()
    {
        var (node, _) = TwoNodes(copies: 1, "max_hint_size=1kb");
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);

        Assert.Equal((204, ""), await WriteAsync(node, "any", time: 1));
        Assert.Equal(503, (await WriteAsync(node, "any", time: 2)).Status);
        await LoggedAsync("max_hint_size");
    }

    [Fact]
    [Slow]
    public async Task Hints_of_writes_that_an_owner_has_are_dropped_at_their_age()
    {
        var (node, absent) = TwoNodes(copies: 2, "max_hint_age=600");
        await using var host = await _nodes.StartAsync(node);
        await using (await _nodes.StartAsync(absent))
        {
            await CreateDatabaseAsync(node);
        }

        Assert.Equal((204, ""), await WriteAsync(node, "one", time: 1));
        await Eventually.True("a hint is kept", HasHintsAsync, EmbeddedNodes.Deadline);

        _clock.Shift = TimeSpan.FromMinutes(11);

        await LoggedAsync("max_hint_age");
        Assert.False(await HasHintsAsync());

        async Task<bool> HasHintsAsync() =>
            !(await SendAsync(node.LineProtocolPort, "/metrics")).Body.Contains("\ntrefoil_timeseries_hint_bytes 0\n");
    }

    [Fact]
    public async Task A_hint_that_may_be_the_only_copy_of_a_write_outlasts_the_age_limit()
    {
        var (node, absent) = TwoNodes(copies: 1);
        await using var host = await _nodes.StartAsync(node);
        await CreateDatabaseAsync(node);
        Assert.Equal((204, ""), await WriteAsync(node, "any", time: 1));

        _clock.Shift = TimeSpan.FromHours(4);
        Assert.Equal((204, ""), await WriteAsync(node, "any", time: 2));
        await using var returned = await _nodes.StartAsync(absent);

        await Eventually.True("both writes are complete", async () =>
            (await SendAsync(node.LineProtocolPort, "/query?db=d&q=SELECT count(v) FROM m")).Body.Contains(",200]"),
            EmbeddedNodes.Deadline);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unreadable_hint_is_logged_as_lost_and_blocks_no_other(bool targetIsMember)
    {
        var (node, absent) = TwoNodes(copies: 1);
        await using (await _nodes.StartAsync(node))
        {
            await CreateDatabaseAsync(node);
            Assert.Equal((204, ""), await WriteAsync(node, "any", time: 1));
        }

        var opened = HintStore.Open(
            new FileDisk(node.DataDir), "wal/hints-ts", new HintLimits(), () => true, new Prng(1));
        using (var hints = Assert.IsType<HintOpenResult.Opened>(opened).Store)
        {
            hints.Add(targetIsMember ? hints.Targets.Single() : new NodeId(0, 9), new byte[3], _clock.GetUtcNow().ToUnixTimeMilliseconds());
            hints.Commit();
        }

        await using var returned = await _nodes.StartAsync(absent);
        await using var host = await _nodes.StartAsync(node);

        await LoggedAsync(" 1 unreadable");
        await Eventually.True("the write is complete", async () =>
            (await SendAsync(node.LineProtocolPort, "/query?db=d&q=SELECT count(v) FROM m")).Body.Contains(",100]"),
            EmbeddedNodes.Deadline);
    }

    [Theory]
    [InlineData("max_body_size = 25000000", null)]
    [InlineData("max_body_size = \"256mb\"", null)]
    [InlineData("max_body_size = \"1gb\"", "max_body_size must be a size in 1kb..256mb, not '1gb'")]
    [InlineData("max_batch_size = \"big\"", "max_batch_size must be a size in 1kb..64mb, not 'big'")]
    [InlineData("max_body_memory = \"96mb\"", null)]
    [InlineData("max_body_memory = \"95mb\"", "max_body_memory must be at least 96mb")]
    public void Sizes_are_validated_for_nodes_and_gateways(string line, string? problem)
    {
        var path = Path.Combine(_nodes.Config("file").DataDir, "trefoil.toml");
        File.WriteAllText(path, line);
        foreach (var keys in new[] { ConfigKeys.All, ConfigKeys.OfGateway })
        {
            var config = ConfigLoader.Load(path, new Dictionary<string, string>(), [], out var problems, keys);

            Assert.Equal(problem is null, config is not null);
            Assert.Contains(problem ?? "", string.Concat(problems));
        }
    }

    private static string Comment(int bytes) => new('#', bytes);

    private static string Claims(string subject, int count, string text = "") => string.Concat(
        Enumerable.Range(0, count).Select(n =>
            $$"""{"subject":"{{subject}}","predicate":"p","object":{"Text":"{{n}}{{text}}"},"confidence":1}""" + "\n"));

    private static void Refused(int status, string setting, (int Status, string Body) answer)
    {
        Assert.Contains(setting, answer.Body);
        Assert.Equal(status, answer.Status);
    }

    private NodeConfig Config(params string[] settings) => settings.Select(setting => setting.Split('=')).Aggregate(
        _nodes.Config("node") with
        {
            Assertions = true,
            TimeSeries = true,
            Gateway = true,
            ApiPort = Loopback.FreePort(),
            LineProtocolPort = Loopback.FreePort(),
            GatewayPort = Loopback.FreePort(),
        },
        (config, pair) => ConfigKeys.Find(pair[0])?.Set(config, pair[1], out _)
            ?? throw new ArgumentException($"{pair[0]} = {pair[1]} is refused"));

    /// <summary>Two nodes of a cluster file, each the first owner of one shard.</summary>
    private (NodeConfig, NodeConfig) TwoNodes(int copies, params string[] settings)
    {
        var file = Path.Combine(_nodes.Config("file").DataDir, "cluster.toml");
        var nodes = Enumerable.Range(0, 2).Select(n => Config(settings) with
        {
            DataDir = _nodes.Config($"n{n}").DataDir,
            ClusterFile = file,
            NodeId = $"n{n}",
            Assertions = false,
        }).ToList();
        File.WriteAllText(file, $"shard_count = 2\nreplication_factor = {copies}\n" + string.Concat(
            nodes.Select((node, n) => $"""
                [[nodes]]
                id = "n{n}"
                address = "127.0.0.1:{node.LineProtocolPort}"
                resp_port = {node.RespPort}
                rpc_port = {node.RpcPort}
                api_port = {node.ApiPort}
                shards = [{n}]
                replica_shards = [{(copies == 2 ? $"{1 - n}" : "")}]

                """)));
        return (nodes[0], nodes[1]);
    }

    private Task LoggedAsync(string text) =>
        Eventually.True(text, () => _nodes.Lines.Any(line => line.Contains(text)), EmbeddedNodes.Deadline);

    private async Task CreateDatabaseAsync(NodeConfig node) =>
        Assert.DoesNotContain("error", (await SendAsync(node.LineProtocolPort, "/query?q=CREATE+DATABASE+d", "")).Body);

    /// <summary>One point in each of 100 series.</summary>
    private Task<(int Status, string Body)> WriteAsync(NodeConfig node, string consistency, int time) => SendAsync(
        node.LineProtocolPort, $"{Write}&consistency={consistency}",
        string.Concat(Enumerable.Range(0, 100).Select(n => $"m,host=h{n} v=1 {time}\n")));

    private Task<HttpResponseMessage> OpenAsync(int port, string target) =>
        _http.GetAsync($"http://127.0.0.1:{port}{target}", HttpCompletionOption.ResponseHeadersRead, Cancellation);

    private async Task<(int Status, string Body)> SendAsync(
        int port, string target, string? body = null, bool isChunked = false)
    {
        using var request = new HttpRequestMessage(
            body is null ? HttpMethod.Get : HttpMethod.Post, $"http://127.0.0.1:{port}{target}");
        request.Content = body is null ? null : new StringContent(body, new MediaTypeHeaderValue("text/plain"));
        request.Headers.TransferEncodingChunked = isChunked;
        request.Headers.ExpectContinue = body is { Length: > 0 };
        request.Headers.Add("X-Request-Timeout", "60");
        using var answer = await _http.SendAsync(request, Cancellation);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
    }

    private sealed class ShiftedClock : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
    }
}
