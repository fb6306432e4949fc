using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Http;
using Trefoil.TimeSeries.Http;
using Xunit;
using static Trefoil.Cluster.Security.GuardedCluster;

namespace Trefoil.Cluster.Security;

/// <summary>Credentials, rights, origins and rate limits on the HTTP ports of real nodes and gateways.</summary>
[Interop]
public sealed class RouteWalkTests(GuardedCluster cluster) : IClassFixture<GuardedCluster>
{
    private const string Buckets = "/api/v2/buckets";
    private const string Organizations = "/api/v2/orgs";
    private const string OneBucket = Buckets + "/{id}";

    private static readonly Dictionary<Need, string> Rules = new()
    {
        [Need.Metrics] = "metrics",
        [Need.ReadClaims] = "claims:read:",
        [Need.WriteClaims] = "claims:write:",
        [Need.ReviewClaims] = "claims:review:",
        [Need.AdminClaims] = "claims:admin:",
        [Need.WritePoints] = "db:write:",
        [Need.ReadPoints] = "db:read:",
    };

    private SeededNode Node => cluster.Nodes[0];

    [Fact]
    public async Task Every_route_refuses_missing_credentials_wrong_ones_and_too_few_rights()
    {
        List<(string Port, string Method, string Pattern, Need Need)> routes =
        [
            .. RouteTable.Of(null, null, null, new(), CancellationToken.None)
                .Select(route => (Node.Api, route.Method, route.Pattern, route.Need)),
            .. TimeSeriesApi.Routes.SelectMany(route => route.Value.Methods.Where(method => method != "HEAD")
                .Select(method => (Node.Influx, method, route.Key, route.Value.Need))),
            (Node.Api, "GET", "/query", Need.Login), (Node.Api, "POST", "/query", Need.Login),
        ];
        Assert.Equal(
            ["/healthz", "/readyz", "/primary", "/active", "/ping", "/health"],
            routes.Where(route => route.Need == Need.Open).Select(route => route.Pattern));
        Assert.Equal(
            [
                "/v1/keys", "/v1/keys/value", "/openapi.json", "/ui", "/ui/{path}", "/query", "/query",
                Buckets, Buckets, OneBucket, OneBucket, OneBucket, Organizations, "/query", "/query",
            ],
            routes.Where(route => route.Need == Need.Login).Select(route => route.Pattern));

        // For each right, a user with all the others.
        var lacking = new Dictionary<Need, string>();
        foreach (var need in Rules.Keys.Append(Need.Admin))
        {
            lacking[need] = await cluster.UserAsync($"no{need}", [.. Rules.Where(rule => rule.Key != need).Select(rule => rule.Value)]);
        }

        // Only nodes answer it without a login, and each in its own way.
        Assert.Contains("\"primary\":", (await cluster.SendAsync(Node.Api + "/primary", null)).Body, StringComparison.Ordinal);
        routes.RemoveAll(route => route.Pattern == "/primary");

        var stranger = 0;
        foreach (var (port, method, pattern, need) in routes)
        {
            var path = TargetOf(pattern, isInflux: port != Node.Api || pattern == "/query");
            var readsPoints = pattern == "/query" || (pattern is Buckets or OneBucket && method == "GET");
            foreach (var root in new[] { port, cluster.Gateway, cluster.Embedded })
            {
                Task<HttpReply> AskAsync(string? login) => cluster.SendWithinRateAsync(method, root + path, login);
                var none = await AskAsync(null);
                if (need == Need.Open)
                {
                    Assert.True(none.Status is 200 or 204, $"{root}{path}: {none}");
                    continue;
                }

                var wrong = await AskAsync(Basic($"stranger{stranger++}", Password));
                var few = await AskAsync(readsPoints
                    ? lacking[Need.ReadPoints] : lacking.GetValueOrDefault(need, lacking[Need.Admin]));
                var isForAll = pattern is "/openapi.json" or "/ui" or Organizations;
                Assert.Equal(
                    $"{method} {root}{path}: 401 401 {(isForAll ? 200 : pattern == "/ui/{path}" ? 404 : 403)}",
                    $"{method} {root}{path}: {none.Status} {wrong.Status} {few.Status}");
                Assert.StartsWith("Basic realm=", none.Headers["WWW-Authenticate"], StringComparison.Ordinal);
            }
        }

        await cluster.AwaitAsync(200, cluster.Gateway + "/metrics", lacking[Need.Admin]);
        Assert.Equal(401, (await cluster.SendAsync(Node.Api + "/v1/nothing", null)).Status);

        // Sent again, since the walk exceeds the audit log's rate limit.
        const string Line = "audit: refused user=noAdmin address=127.0.0.1 action=\"POST /v1/admin/split\"";
        await Eventually.See(
            "the audit log", Line, () => cluster.SendAsync(Node.Api + "/v1/admin/split", lacking[Need.Admin], ""),
            _ => Node.Log.Contains(Line, StringComparison.Ordinal), SeededNodes.Deadline);
    }

    [Fact]
    public async Task A_user_neither_sees_nor_changes_claims_outside_its_prefix_through_any_node()
    {
        var ann = await cluster.UserAsync("ann", "claims:read,write,review,admin:lab/a");
        var hidden = await PostAsync(Node.Api, AdminLogin, Claim("lab/ab"));
        var own = await PostAsync(Node.Api, ann, Claim("lab/a/x", hidden));
        var child = await PostAsync(Node.Api, AdminLogin, Claim("lab/ab", own));
        foreach (var root in cluster.Nodes.Select(node => node.Api).Append(cluster.Gateway))
        {
            async Task<HttpReply> ExpectAsync(int status, string path, string? body = null)
            {
                var reply = await cluster.SendAsync(root + path, ann, body);
                Assert.True(reply.Status == status && !reply.Body.Contains("lab/ab", StringComparison.Ordinal), $"{path}: {reply}");
                return reply;
            }

            foreach (var path in "query?subject=lab/ab query?prefix=lab skeptic?prefix= diff?from=1&to=2 concepts concepts/lab".Split(' '))
            {
                await ExpectAsync(403, "/v1/" + path);
            }

            foreach (var path in new[] { $"assertions/{hidden}", $"assertions/{hidden}/proof", $"trace/{hidden}" })
            {
                await ExpectAsync(404, "/v1/" + path);
            }

            foreach (var (path, more) in new[]
            {
                ("votes", ",\"value\":1"), ("retractions", ""), ("lifecycle", ",\"state\":\"Approved\""), ("admin/retract", ""),
                ("admin/redact", ""),
            })
            {
                await ExpectAsync(404, "/v1/" + path, $"{{\"id\":\"{hidden}\"{more}}}");
            }

            await ExpectAsync(403, "/v1/admin/erase?prefix=lab");
            await ExpectAsync(403, "/v1/admin/erase?subject=lab/ab", "");
            await ExpectAsync(200, "/v1/admin/erase?prefix=lab/a/y", "");
            await ExpectAsync(403, "/v1/assertions", Claim("lab/ab"));
            var batch = await ExpectAsync(200, "/v1/assertions:batch", $"{Claim("lab/ab")}\n{Claim("lab/a/x", hidden)}");
            Assert.Equal(
                [403, 200], batch.Body.TrimEnd().Split('\n').Select(line => JsonElement.Parse(line).GetProperty("status").GetInt32()));
            Assert.Contains(own, (await ExpectAsync(200, "/v1/query?prefix=lab/a")).Body, StringComparison.Ordinal);
            Assert.Contains("lab/a/x", (await ExpectAsync(200, "/v1/concepts/lab/a")).Body, StringComparison.Ordinal);
            Assert.DoesNotContain(child, (await ExpectAsync(200, $"/v1/trace/{own}")).Body, StringComparison.Ordinal);
            Assert.Contains("private", (await ExpectAsync(200, $"/v1/assertions/{own}")).Headers["Cache-Control"], StringComparison.Ordinal);
        }

        var state = (await cluster.SendAsync($"{Node.Api}/v1/assertions/{hidden}?state=true", AdminLogin)).Json;
        Assert.Equal((false, 0), (state.GetProperty("retracted").GetBoolean(), state.GetProperty("votes").GetProperty("count").GetInt32()));
        var passed = await cluster.SendAsync(
            Node.Api + "/v1/query?prefix=lab/a", ann, null, ("X-Trefoil-Passed", "0;" + new string('1', 32)));
        Assert.DoesNotContain("\"ranges\"", passed.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_query_of_all_nodes_succeeds_although_its_password_takes_seconds_to_check()
    {
        string[] others = [StoredHash(2_000_000, new byte[32]), StoredHash(1_999_999, new byte[32])];
        var slow = await cluster.UserAsync("slow", ["claims:read:", .. others]);
        var id = await PostAsync(Node.Api, AdminLogin, Claim("slow/x"));

        var reply = await cluster.SendAsync(Node.Api + "/v1/query?prefix=slow", slow);

        await cluster.RedisAsync("ACL", "SETUSER", "slow", "resetpass");
        Assert.True(reply.Status == 200 && reply.Body.Contains(id, StringComparison.Ordinal), $"{reply}");
    }

    [Fact]
    public async Task A_model_is_learned_and_shown_only_with_the_rights_on_its_whole_prefix()
    {
        var owner = await cluster.UserAsync("owner", "claims:read,write:crowd");
        var blind = await cluster.UserAsync("blind", "claims:write:crowd");
        var narrow = await cluster.UserAsync("narrow", "claims:read,write:crowd/a");
        await PostAsync(Node.Api, AdminLogin, Claim("crowd/a"));
        await PostAsync(Node.Api, AdminLogin, Claim("crowd/b"));

        var learned = await cluster.SendAsync(cluster.Gateway + "/v1/models/learn?prefix=crowd", owner, "");

        Assert.True(learned.Status == 200 && learned.Json.GetProperty("claims").GetInt32() == 2, $"{learned}");
        foreach (var login in new[] { blind, narrow })
        {
            Assert.Equal(403, (await cluster.SendAsync(Node.Api + "/v1/models/learn?prefix=crowd", login, "")).Status);
            Assert.Equal(403, (await cluster.SendAsync(Node.Api + "/v1/models/forget?prefix=crowd", login, "")).Status);
            Assert.Equal(403, (await cluster.SendAsync(Node.Api + "/v1/models/agents?prefix=crowd", login)).Status);
        }

        Assert.Equal("{\"models\":[]}", (await cluster.SendAsync(Node.Api + "/v1/models", narrow)).Body.TrimEnd());
        var answer = await cluster.SendAsync(Node.Api + "/v1/query?subject=crowd/a&lens=reliability", narrow);
        Assert.Contains("\"version\":1", answer.Body, StringComparison.Ordinal);
        Assert.Equal(200, (await cluster.SendAsync(Node.Api + "/v1/models/forget?prefix=crowd", owner, "")).Status);
        await Node.LogsAsync("audit: allowed user=owner address=127.0.0.1 action=\"POST /v1/models/forget crowd version 2\"");
    }

    [Fact]
    public async Task A_writer_who_may_not_read_can_vote_through_any_node()
    {
        var writer = await cluster.UserAsync("writer", "claims:write:poll");
        var id = await PostAsync(Node.Api, writer, Claim("poll/x"));
        foreach (var node in cluster.Nodes)
        {
            Assert.InRange((await cluster.SendAsync(node.Api + "/v1/votes", writer, $"{{\"id\":\"{id}\",\"value\":1}}")).Status, 200, 201);
            Assert.Equal(403, (await cluster.SendAsync($"{node.Api}/v1/assertions/{id}", writer)).Status);
        }
    }

    [Fact]
    public async Task Only_an_administrator_imports_reviews_and_times_also_through_a_gateway()
    {
        using var source = await Assertions.ApiNode.StartAsync();
        var from = $"http://127.0.0.1:{source.Port}";
        const string Put = "put --subject dose --predicate is --confidence 1 --value";
        (await RunAsync($"{Put} 5mg --url {from}")).Ok();
        var wrong = (await RunAsync($"{Put} 500mg --url {from}")).Ok().Output[..64];
        (await RunAsync($"review {wrong} --state Rejected --url {from}")).Ok();
        var export = (await RunAsync($"export --url {from}")).Ok().Output;
        await cluster.UserAsync("loader", "claims:write:dose");
        await cluster.UserAsync("mover", "claims:read,write,admin:dose");

        var (refused, moved) = (await ImportAsync("loader"), await ImportAsync("mover"));

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("claims:admin, or pass --claims-only", refused.Error, StringComparison.Ordinal);
        Assert.Equal("2 stored, 0 known already, 0 refused\n", moved.Ok().Output);
        const string Query = "/v1/query?subject=dose&explain=on";
        Assert.Equal(
            (await cluster.SendAsync(from + Query, null)).Json.GetProperty("answers").GetRawText(),
            (await cluster.SendAsync(cluster.Gateway + Query, AdminLogin)).Json.GetProperty("answers").GetRawText());

        static Task<ToolResult> RunAsync(string words, string input = "") =>
            Tool.RunWithInputAsync(input, Tool.Trefoil, ["assert", .. words.Split(' ')]);

        async Task<ToolResult> ImportAsync(string user)
        {
            var file = $"{Node.Data}.{user}";
            await File.WriteAllTextAsync(file, $"{user}-pw", TestContext.Current.CancellationToken);
            return await RunAsync($"import - --url {cluster.Gateway} --user {user} --password-file {file}", export);
        }
    }

    [Fact]
    public async Task A_feed_shows_only_the_users_prefix_and_ends_when_the_user_is_disabled()
    {
        var (reader, ended) = (await cluster.UserAsync("reader", "claims:read:news/a"), TestContext.Current.CancellationToken);
        await PostAsync(Node.Api, AdminLogin, Claim("news/ab"));
        await PostAsync(Node.Api, AdminLogin, Claim("news/a"));
        var feeds = await Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, node.Api + "/v1/feed?since=0");
            request.Headers.Add("Authorization", reader);
            return await cluster.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ended);
        }));
        var first = await Task.WhenAny(cluster.Nodes.Select(node => cluster.SendAsync(node.Api + "/v1/feed?since=0&limit=1", reader)));
        Assert.Contains("\"news/a\"", (await first).Body, StringComparison.Ordinal);

        await cluster.RedisAsync("ACL", "SETUSER", "reader", "off");

        var texts = await Task.WhenAll(feeds.Select(feed => feed.Content.ReadAsStringAsync(ended))).WaitAsync(SeededNodes.Deadline, ended);
        Assert.DoesNotContain("news/ab", string.Concat(texts), StringComparison.Ordinal);
        Assert.Equal(401, (await cluster.SendAsync(Node.Api + "/v1/query?subject=news/a", reader)).Status);
    }

    [Fact]
    public async Task Buckets_deletions_and_wildcards_follow_the_rights_through_a_gateway_and_are_audited()
    {
        const string Range = """{"start":"1970-01-01T00:00:00Z","stop":"1970-01-01T00:00:02Z"}""";
        var tenant = await cluster.UserAsync("tenant", "db:read,write:own", "db:write:inbox", "db:write:absent");
        var keeper = await cluster.UserAsync("keeper", "admin");
        async Task<string> ExpectAsync(int status, string method, string path, string login, string? body = null)
        {
            var reply = await cluster.SendAsync(new HttpMethod(method), cluster.Gateway + path, login, body);
            Assert.True(reply.Status == status, $"{method} {path}: {reply}");
            return reply.Body;
        }

        await ExpectAsync(201, "POST", Buckets, keeper, """{"name":"own/p"}""");
        await ExpectAsync(200, "PATCH", Buckets + "/own%2Fp", keeper, """{"retentionRules":[]}""");
        await ExpectAsync(204, "POST", "/api/v3/write_lp?db=inbox", keeper, "hidden v=1 1");
        await ExpectAsync(404, "POST", "/api/v3/write_lp?db=absent", tenant, "m v=1 1");
        await ExpectAsync(204, "POST", "/write?db=own&precision=s&consistency=all", tenant, "gone v=1 1\nm v=1 2");
        await ExpectAsync(204, "POST", "/api/v2/delete?bucket=own/p", tenant, Range);

        Assert.Contains(
            "\"values\":[[\"m\",\"own\",\"p\"]]",
            await ExpectAsync(200, "GET", "/query?q=SHOW+MEASUREMENTS+ON+*.*", tenant));
        await ExpectAsync(403, "GET", "/query?db=own&q=SHOW+MEASUREMENTS+ON+inbox.*", tenant);
        await ExpectAsync(403, "GET", "/query?db=own&q=SHOW+SERIES+FROM+inbox..hidden", tenant);
        var listed = JsonElement.Parse(await ExpectAsync(200, "GET", Buckets, tenant)).GetProperty("buckets");
        Assert.Equal(["own/p"], listed.EnumerateArray().Select(bucket => bucket.GetProperty("id").GetString()));
        Assert.Contains("InfluxQL", await ExpectAsync(400, "POST", "/api/v2/query", tenant, "buckets()"));
        Assert.Contains("remote_read", await ExpectAsync(400, "GET", "/api/v1/query?query=up", tenant));

        // Sent again, since other tests may have used up the audit log's rate limit.
        const string Line = "audit: allowed user=tenant address=127.0.0.1 action=\"POST /api/v2/delete "
            + "DELETE ON own FROM p./^/ WHERE time >= 0 AND time < 2000000000\"";
        await Eventually.See(
            "the audit log", Line, () => cluster.SendAsync(Node.Influx + "/api/v2/delete?bucket=own", tenant, Range),
            _ => Node.Log.Contains(Line, StringComparison.Ordinal), SeededNodes.Deadline);
        await ExpectAsync(204, "DELETE", Buckets + "/own/p", keeper);
    }

    [Fact]
    public async Task InfluxQL_manages_users_and_checks_every_database_of_every_statement()
    {
        var created = await cluster.QueryAsync(cluster.Gateway, AdminLogin, "CREATE DATABASE d; CREATE DATABASE e; "
            + "CREATE USER eve WITH PASSWORD 'hunter2'; GRANT ALL ON d TO eve; REVOKE WRITE ON d FROM eve; SHOW QUERIES");
        Assert.DoesNotMatch("error|hunter2", created.Body);
        await cluster.AwaitUserAsync("eve", "[\"d\",\"READ\"]");
        foreach (var root in new[] { Node.Influx, cluster.Gateway })
        {
            foreach (var login in new[] { Basic("eve", "hunter2"), "Token eve:hunter2", "Bearer eve:hunter2" })
            {
                Assert.Contains("\"values\":[[\"d\"]]", (await cluster.QueryAsync(root, login, "SHOW DATABASES")).Body, StringComparison.Ordinal);
            }

            Assert.Equal(200, (await cluster.SendAsync(root + "/query?db=d&u=eve&p=hunter2&q=SELECT+*+FROM+m", null)).Status);
            Assert.Contains(
                "QUERY PLAN", (await cluster.QueryAsync(root, "Token eve:hunter2", "EXPLAIN SELECT * FROM d..m")).Body);
            foreach (var text in new[]
            {
                "SHOW SERIES; SELECT * FROM m, (SELECT * FROM e..m)", "SHOW TAG KEYS ON e", "SHOW RETENTION POLICIES ON e",
                "DELETE FROM m", "DROP DATABASE d", "SHOW USERS", "SHOW QUERIES", "GRANT ALL TO eve",
                "KILL QUERY 1", "EXPLAIN SELECT * FROM e..m", "EXPLAIN ANALYZE SELECT * FROM (SELECT * FROM e..m)",
                "SELECT v INTO d..o FROM d..m", "DROP CONTINUOUS QUERY q ON d",
                "CREATE CONTINUOUS QUERY q ON d BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1h) END",
            })
            {
                Assert.Equal((text, 403), (text, (await cluster.QueryAsync(root, "Token eve:hunter2", text)).Status));
            }

            Assert.Equal(
                "\"eve\" user is not authorized to write to database \"d\"",
                (await cluster.SendAsync(root + "/write?db=d&u=eve&p=hunter2", null, "m v=1")).Json.GetProperty("error").GetString());
        }

        Assert.DoesNotContain("hunter", (await cluster.QueryAsync(Node.Influx, AdminLogin, "SET PASSWORD FOR eve 'hunter3'")).Body, StringComparison.Ordinal);
        await cluster.QueryAsync(
            Node.Influx, AdminLogin, "SET PASSWORD FOR eve = 'hunter3'; GRANT ALL PRIVILEGES TO eve");
        Assert.Equal(401, (await cluster.QueryAsync(Node.Influx, "Token eve:hunter2", "SHOW DATABASES")).Status);
        var shown = await Tool.RunAsync(
            "influx", "-host", "127.0.0.1", "-port", $"{new Uri(Node.Influx).Port}", "-username", "eve", "-password", "hunter3",
            "-format", "csv", "-execute", "SHOW USERS; DROP USER eve");
        Assert.Contains("eve,true", shown.Ok().Output, StringComparison.Ordinal);
        Assert.Equal(401, (await cluster.QueryAsync(Node.Influx, "Token eve:hunter3", "SHOW DATABASES")).Status);
        await Node.LogsAsync("audit: allowed user=eve address=127.0.0.1 action=\"POST /query DROP USER eve\"");
        Assert.All(cluster.Nodes, node => Assert.DoesNotMatch($"hunter|{Password}", node.Log));
    }

    [Fact]
    public async Task A_page_of_a_foreign_origin_changes_nothing()
    {
        const string Create = "CREATE DATABASE web";
        var foreign = ("Origin", "https://other.example");
        foreach (var (claims, points) in new[] { (Node.Api, Node.Influx), (cluster.Gateway, cluster.Gateway) })
        {
            Assert.Equal(
                403, (await cluster.SendAsync(claims + "/v1/assertions", AdminLogin, Claim("web"), foreign)).Status);
            Assert.Equal(403, (await cluster.SendAsync(points + "/write?db=web", AdminLogin, "m v=1", foreign)).Status);
            foreach (var header in new[] { foreign, ("Sec-Fetch-Site", "cross-site"), ("Referer", "http://other.example/page") })
            {
                Assert.Equal(403, (await cluster.QueryAsync(points, AdminLogin, Create, header)).Status);
                Assert.Equal(200, (await cluster.QueryAsync(points, AdminLogin, "SHOW DATABASES", header)).Status);
            }

            Assert.Equal(200, (await cluster.QueryAsync(points, AdminLogin, Create, ("Origin", points))).Status);
        }

        Assert.Equal(403, (await cluster.QueryAsync(Node.Influx, AdminLogin, Create, ("Origin", Origin))).Status);
        Assert.Equal(201, (await cluster.SendAsync(
            cluster.Gateway + "/v1/assertions", AdminLogin, Claim("web"), ("Origin", Origin))).Status);
    }

    [Fact]
    public async Task Failed_logins_are_throttled_and_a_client_cannot_pass_for_a_forwarding_node()
    {
        var greedy = await cluster.UserAsync("greedy", "claims:write:rate");
        var forged = await cluster.SendAsync(
            Node.Api + "/v1/assertions", greedy, Claim("rate"), ("X-Trefoil-Forwarded", "guess 1 127.0.0.2"), ("X-Trefoil-Passed", "0"));
        Assert.Equal("20", forged.Headers["RateLimit-Limit"]);
        await Eventually.See(
            "a burst of writes", "429", () => Task.WhenAll(Enumerable.Range(0, 100).Select(_ => cluster.SendAsync(Node.Api + "/v1/votes", greedy, ""))),
            replies => replies.Any(reply => reply.Status == 429), SeededNodes.Deadline);
        await PostAsync(Node.Api, AdminLogin, Claim("rate/other"));

        await cluster.AwaitAsync(429, cluster.Gateway + "/v1/query", Basic("guesser", "x"));
        await cluster.AwaitAsync(503, cluster.Gateway + "/query", Basic("guesser", "x"));
        await cluster.AwaitAsync(503, Node.Influx + "/query", Basic("guesser", "x"));
    }

    private static string TargetOf(string pattern, bool isInflux) => pattern switch
    {
        "/v1/keys/value" => pattern + "?key=k",
        Buckets => Buckets + "?name=d",
        OneBucket => Buckets + "/d%2Fp",
        Organizations => Organizations + "?org=o",
        _ when isInflux => pattern + "?db=d&bucket=d&q=SHOW+SERIES",
        _ => pattern.Replace("{id}", new string('0', 64), StringComparison.Ordinal)
            .Replace("{path}", "a", StringComparison.Ordinal),
    };

    private static string Claim(string subject, string? parent = null) =>
        $$"""{"subject":"{{subject}}","predicate":"is","object":{"Text":"here"},"confidence":0.9"""
        + (parent is null ? "}" : $$""","parents":[{"id":"{{parent}}","kind":"supersedes"}]}""");

    private async Task<string> PostAsync(string root, string login, string claim)
    {
        var reply = await cluster.SendAsync(root + "/v1/assertions", login, claim);
        Assert.True(reply.Status == 201, $"{reply}");
        return reply.Json.GetProperty("id").GetString()!;
    }
}
