using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Schema;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>A standby follows a real cluster, and takes over when that is lost.</summary>
public sealed class FollowTests
{
    private const string Standby = "this cluster is a standby";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_standby_serves_its_sources_data_refuses_writes_and_takes_over(int nodes)
    {
        var (east, west) = await Region.StartPairAsync(nodes, nodes);
        await using var first = east;
        await using var second = west;
        await File.WriteAllTextAsync(east.PathOf("key"), new string('7', 64), TestContext.Current.CancellationToken);
        east.Options = west.Options = ["--key-file", east.PathOf("key")];
        var data = await FixedData.WriteAsync(east.Site, bulkKeys: 300, usesDatabases: true);
        await east.Site.InsistAsync(
            "/write?db=d&precision=s", string.Join('\n', Enumerable.Range(0, 2000).Select(n => $"dense v={n} {n}")));
        east.Archive();
        await west.Follow(east).SaysAsync("Following");
        await data.CompareAsync(west.Site);

        await RefusesWritesAsync(west.Site);
        var claim = """{"subject":"session","predicate":"is","object":{"Text":"b"},"confidence":0.9}""";
        var token = (await east.Site.InsistAsync("/v1/assertions", claim)).Json.GetProperty("hlc").GetString()!;
        await FollowsChangesAsync(east, west);
        Assert.Equal(200, await StatusWithTokenAsync(west.Site, token));
        await west.AssertEqualsAsync(east);

        // The source lives on unseen, as behind a broken link, and its archiver returns after the promotion.
        (await east.Archiver!.TerminateAsync()).Ok();
        await WriteAsync(east.Site, "SET", "lost", "yes");
        var blocked = east.Site.Keys.SendAsync("BLPOP", "nothing", "0");
        var unconfirmed = await west.StandbyAsync("promote", "--from", east.Location);
        Assert.Contains("may be lost", unconfirmed.Error, StringComparison.Ordinal);
        Assert.Equal(RoleKind.Standby, (await west.RoleAsync()).Kind);

        var promotion = JsonElement.Parse(
            (await west.StandbyAsync("promote", "--from", east.Location, "--yes", "-o", "json")).Ok().Output);
        Assert.InRange(WriteHistory.NowMs - Disaster.TimeOf(promotion, "recovery_point"), 0, 60_000);
        Assert.Equal(200, await StatusWithTokenAsync(west.Site, token));
        await TakesWritesAsync(west.Site);
        await west.Follower!.SaysAsync("The cluster is active");

        await east.Archive().SaysAsync("is now sealed");
        Assert.StartsWith("READONLY", (await blocked).Text, StringComparison.Ordinal);
        await Eventually.See(
            "the old source", "503", () => east.Site.SendAsync("/write?db=d", "m v=1"), reply => reply.Status == 503,
            Site.Deadline);
        Assert.Equal("yes", (await east.Site.Keys.SendAsync("GET", "lost")).Text);
        Assert.Null((await west.Site.Keys.SendAsync("GET", "lost")).Text);

        // A backup of the promoted cluster is like any other.
        (await west.BackupAsync("create")).Ok();
        Assert.Contains("the digests match", (await west.BackupAsync("drill")).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standby_applies_nothing_from_a_changed_swapped_or_missing_segment_or_past_a_gap()
    {
        var (east, west) = await Region.StartPairAsync(1, 1, "--timeseries", "false");
        await using var first = east;
        await using var second = west;
        await File.WriteAllTextAsync(east.PathOf("key"), new string('7', 64), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(east.PathOf("wrong"), new string('8', 64), TestContext.Current.CancellationToken);
        east.Options = ["--key-file", east.PathOf("key")];
        await east.Archive().SaysAsync("is complete");
        west.Options = ["--key-file", east.PathOf("wrong")];
        Assert.Contains("key", (await west.Follow(east).EndAsync()).Error, StringComparison.Ordinal);
        Assert.True((await west.RoleAsync()).IsActive);
        west.Options = east.Options;
        await west.Follow(east).SaysAsync("Following");
        await west.CaughtUpAsync();
        (await west.Follower!.TerminateAsync()).Ok();

        await east.Site.Keys.SendAsync("INCR", "n");
        var role = await west.RoleAsync();
        string SegmentAfter(int ahead) =>
            Path.Combine(east.Location, Layout.Segment($"{role.Peer}", role.Segment + ahead));
        await Eventually.True("three more segments", () => File.Exists(SegmentAfter(3)), Site.Deadline);
        (await east.Archiver!.TerminateAsync()).Ok();
        var intact = File.ReadAllBytes(SegmentAfter(1));
        foreach (var (content, error) in new (byte[]?, string)[]
        {
            ([.. intact[..^1], (byte)~intact[^1]], "is damaged"), (File.ReadAllBytes(SegmentAfter(2)), "is damaged"), (null, "is missing"),
        })
        {
            File.Delete(SegmentAfter(1));
            await (content is null ? Task.CompletedTask : File.WriteAllBytesAsync(
                SegmentAfter(1), content, TestContext.Current.CancellationToken));
            Assert.Contains(
                $"{SegmentAfter(1)} {error}", (await west.Follow(east).EndAsync()).Error, StringComparison.Ordinal);
            Assert.Contains(error, (await west.RoleAsync()).Problem, StringComparison.Ordinal);
            Recovery.AssertFails(await west.StandbyAsync("promote", "--from", east.Location, "--yes"), error, "--accept-loss");
            Assert.Null((await west.Site.Keys.SendAsync("GET", "n")).Text);
        }

        // An archiver that finds its last segment damaged begins anew, which is a gap.
        File.WriteAllBytes(SegmentAfter(1), intact);
        west.Follow(east);
        var last = Directory.GetFiles(Path.GetDirectoryName(SegmentAfter(1))!).Max()!;
        await Eventually.See(
            "the standby", last, west.RoleAsync, now => last.EndsWith($"{now.Segment:D12}", StringComparison.Ordinal),
            Site.Deadline);
        Assert.Equal("", (await west.RoleAsync()).Problem);
        File.Delete(last);
        File.WriteAllBytes(last, [1, 2, 3]);
        await east.Site.Keys.SendAsync("INCR", "n");
        east.Archive();
        Assert.Contains("cannot cross a gap", (await west.Follower!.EndAsync()).Error, StringComparison.Ordinal);
        var promoted = (await west.StandbyAsync("promote", "--from", east.Location, "--yes")).Ok();
        Assert.Contains("warning: The rest of the archive is not applied", promoted.Output, StringComparison.Ordinal);
        Assert.Equal(2, (await west.Site.Keys.SendAsync("INCR", "n")).Integer);
    }

    [Theory]
    [InlineData("--sharded", "A standby must be standalone")]
    [InlineData("", "is not empty")]
    public async Task What_cannot_be_followed_is_refused_before_anything_is_written(string target, string error)
    {
        await using var east = new Region(await Site.StartAsync(1, null));
        await using var west = new Region(
            await Site.StartAsync(1, null, target.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
        await east.Archive().SaysAsync("is complete");
        await west.Site.ChangeAsync("SET", "mine", "1");

        var refused = await west.Follow(east).EndAsync();

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains(error, refused.Error, StringComparison.Ordinal);
        await west.Site.ChangeAsync("SET", "mine", "2");
    }

    [Fact]
    public async Task A_change_that_would_lock_the_follower_out_waits_for_the_promotion()
    {
        var (east, west) = await Region.StartPairAsync(1, 1, "--timeseries", "false");
        await using var first = east;
        await using var second = west;
        foreach (var site in new[] { east.Site, west.Site })
        {
            await site.ChangeAsync("ACL", "SETUSER", "ops", "on", ">old", "+@all", "~*", "admin");
        }

        await File.WriteAllTextAsync(west.PathOf("password"), "old", TestContext.Current.CancellationToken);
        west.Options = ["--user", "ops", "--password-file", west.PathOf("password")];
        east.Archive();
        await west.Follow(east).SaysAsync("Following");
        Assert.DoesNotContain("'ops'", west.Follower!.Errors, StringComparison.Ordinal);

        await east.Site.ChangeAsync("ACL", "SETUSER", "ops", "resetpass", ">new");
        await west.Follower.SaysAsync("'ops'");
        await WriteAsync(east.Site, "SET", "later", "yes");
        await west.CaughtUpAsync();
        var node = west.Site.Running.Single();
        Assert.Equal("yes", await west.Site.CallAsync(node, "GET", "later"));
        Assert.Equal("OK", await LogInAsync("old"));

        (await west.StandbyAsync("promote", "--yes")).Ok();
        Assert.Equal("OK", await LogInAsync("new"));
        Assert.Contains("WRONGPASS", await LogInAsync("old"), StringComparison.Ordinal);

        async Task<string?> LogInAsync(string password)
        {
            await using var client = west.Site.ClientOf("", "");
            return (await client.SendAsync("AUTH", "ops", password)).Text;
        }
    }

    private static async Task WriteAsync(Site site, params string[] command)
    {
        await using var connection = await site.Running.First().ConnectAsync();
        Assert.Equal("OK", (await connection.SendAsync(command)).Text);
    }

    private static async Task RefusesWritesAsync(Site site)
    {
        string[][] commands =
        [
            ["SET", "k", "v"], ["FLUSHALL"], ["EVAL", "return redis.call('DEL', 'bulk:0')", "0"], ["FUNCTION", "FLUSH"],
            ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"], ["BLPOP", "type:list", "1"], ["ACL", "DELUSER", "ann"],
        ];
        foreach (var (turn, node) in site.Running.Index())
        {
            await using var connection = await node.ConnectAsync();
            foreach (var command in commands)
            {
                Assert.Contains(Standby, (await connection.SendAsync(command)).Text, StringComparison.Ordinal);
            }

            (string, string)[] requests =
            [
                ("/write?db=d", "m v=1"), ("/api/v2/delete?bucket=d", "{}"), ("/v1/votes", "{}"), ("/v1/admin/erase?prefix=drug/", ""),
                ("/v1/assertions", """{"subject":"a","predicate":"is","object":{"Text":"b"},"confidence":0.9}"""),
            ];
            foreach (var (target, body) in requests)
            {
                var reply = await site.SendAsync(target, body, turn);
                Assert.Equal((target, 503, true), (target, reply.Status, reply.Body.Contains(
                    Standby, StringComparison.Ordinal)));
            }

            foreach (var statement in new[] { "DROP DATABASE d", "SELECT * INTO copy FROM room", "DELETE FROM room" })
            {
                var reply = await site.SendAsync($"/query?db=d&q={Uri.EscapeDataString(statement)}", "", turn);
                Assert.Contains(Standby, reply.Body, StringComparison.Ordinal);
            }
        }

        Assert.Contains(Standby, (await site.SendAsync("/v1/restore/keys/import", "x")).Body, StringComparison.Ordinal);
        Assert.Contains(
            "role has changed", (await site.SendAsync("/v1/restore/keys/import?generation=1", "x")).Body,
            StringComparison.Ordinal);
        Assert.Equal(0, (await site.InsistAsync("/v1/query?prefix=drug/")).Json.GetProperty("stableThrough").GetInt64());
    }

    private static async Task FollowsChangesAsync(Region east, Region west)
    {
        // The key expires on the standby's clock before the record that keeps it arrives there.
        await WriteAsync(east.Site, "SET", "kept", "yes", "PX", "6000");
        var expiryMs = WriteHistory.NowMs + 6000;
        await Eventually.Equals(
            "the key", "yes", async () => (await west.Site.Keys.SendAsync("GET", "kept")).Text ?? "", Site.Deadline);
        await west.Follower!.SignalAsync("-STOP");
        var isKept = (await east.Site.Keys.SendAsync("PERSIST", "kept")).Integer == 1;

        await east.Site.ChangeAsync("ACL", "SETUSER", "bob", "on", ">bob-pw");
        await east.Site.Keys.SendAsync("ACL", "DELUSER", "ann");
        await WriteAsync(east.Site, "FUNCTION", "FLUSH");
        await WriteAsync(east.Site, "SWAPDB", "7", "2");
        await east.Site.QueryAsync("DELETE FROM dense WHERE time < 500s");
        await east.Site.InsistAsync("/write?db=d&precision=s", "dense v=-1 7\ndense v=-2 1500");
        await east.Site.QueryAsync(
            "CREATE CONTINUOUS QUERY each ON d BEGIN SELECT count(v) INTO counted FROM dense GROUP BY time(1s) END");
        await east.Site.QueryAsync("CREATE DATABASE gone");
        await east.Site.InsistAsync("/write?db=gone", "m v=1");
        await east.Site.QueryAsync("DROP DATABASE gone");
        await Eventually.True("the expiry", () => WriteHistory.NowMs > expiryMs + 300, Site.Deadline);
        Assert.Null((await west.Site.Keys.SendAsync("GET", "kept")).Text);
        await west.Follower.SignalAsync("-CONT");

        await west.CaughtUpAsync();
        Assert.Equal(isKept ? "yes" : null, (await west.Site.Keys.SendAsync("GET", "kept")).Text);
        Assert.Contains("each", (await west.Site.QueryAsync("SHOW CONTINUOUS QUERIES")).Body, StringComparison.Ordinal);
        await Eventually.See(
            "the query's progress", "a run", () => RunsAsync(west), query => query.Last.AtMs > expiryMs - 6000, Site.Deadline);
        Assert.Equal("bob default", await west.Site.CallAsync(west.Site.Running.Last(), "ACL", "USERS"));
    }

    private static async Task<SchemaRecord.KeepQuery> RunsAsync(Region region)
    {
        using var link = region.Link();
        var schema = await new PointNodes(link, TimeProvider.System).SchemaAsync(TestContext.Current.CancellationToken);
        return schema.Queries.Single(query => query.Name == "each");
    }

    /// <summary>A client of claims keeps its session token when it moves to the other cluster.</summary>
    private static async Task<int> StatusWithTokenAsync(Site site, string token)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add(Exchange.SessionHeader, token);
        var url = new Uri($"{site.Running.Last().Api}/v1/query?subject=session");
        using var response = await http.GetAsync(url, TestContext.Current.CancellationToken);
        return (int)response.StatusCode;
    }

    /// <summary>New values win over those of the source, also at the same timestamp.</summary>
    private static async Task TakesWritesAsync(Site site)
    {
        foreach (var (turn, node) in site.Running.Index())
        {
            await using var connection = await node.ConnectAsync();
            Assert.Equal("OK", (await connection.SendAsync("SET", "promoted", "yes")).Text);
            Assert.Equal(204, (await site.SendAsync("/write?db=d&precision=s", $"dense v={turn} 1500", turn)).Status);
            var claim = $$"""{"subject":"new/{{turn}}","predicate":"is","object":{"Text":"b"},"confidence":0.9}""";
            Assert.Equal(201, (await site.SendAsync("/v1/assertions", claim, turn)).Status);
        }

        Assert.Contains(
            $"[1500,{site.Running.Count() - 1}]",
            (await site.QueryAsync("SELECT v FROM dense WHERE time = 1500s")).Body,
            StringComparison.Ordinal);
    }
}
