using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>What becomes of the points of nodes that were alone and meet.</summary>
public sealed class JoinedPointsTests : IDisposable
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-node-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    [Slow]
    public async Task Two_nodes_that_meet_both_have_what_each_had_alone()
    {
        var (first, second) = (Config("1"), Config("2"));
        await using var a = await StartedAsync(first);
        await using var b = await StartedAsync(second);
        await WriteAsync(first, "m,of=a f=1 1\nm,of=a f=2 2\nn f=3 3");
        await WriteAsync(second, "m,of=b f=10 1\nm,of=a f=20 4");
        Assert.DoesNotContain("error", await AskAsync(first, "DELETE FROM n"), StringComparison.Ordinal); // alone, a node may do everything

        await MeetAsync(a, b);

        const string Sum = "SELECT sum(f), count(f) FROM m";
        foreach (var node in new[] { first, second })
        {
            await Eventually.True("all points are on both", async () => (await AskAsync(node, Sum, "&local=true")).Contains(",33,4]", StringComparison.Ordinal), Within);
        }

        Assert.Contains(",33,4]", await AskAsync(first, Sum), StringComparison.Ordinal);
        Assert.Contains(",33,4]", await AskAsync(second, Sum), StringComparison.Ordinal);
    }

    /// <summary>Otherwise nodes that join at once become owners that count as copies, and have nothing.</summary>
    [Fact]
    public async Task A_lone_node_is_recorded_as_the_only_owner_before_it_acknowledges_a_point()
    {
        var config = Config("1");
        await using var node = await StartedAsync(config);

        await WriteAsync(config, "m f=1 1");

        var owners = node.Cluster.Topology.TimeSeries.Ranges.SelectMany(range => range.Owners);
        Assert.Equal(node.Cluster.Self, Assert.Single(owners.Select(owner => owner.Node).Distinct()));
    }

    [Fact]
    public async Task Who_joins_with_a_shorter_retention_policy_takes_no_points_from_the_others()
    {
        var (first, second) = (Config("1"), Config("2"));
        await using var a = await StartedAsync(first);
        await using var b = await StartedAsync(second);
        await WriteAsync(first, "m f=1 1");
        Assert.DoesNotContain("error", await AskAsync(second, "CREATE DATABASE db WITH DURATION 1h NAME \"autogen\""), StringComparison.Ordinal);
        await WriteAsync(second, $"m f=2 {TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()}000000");

        await MeetAsync(b, a);

        foreach (var node in new[] { first, second })
        {
            await Eventually.True("both are on both", async () => (await AskAsync(node, "SELECT count(f) FROM m", "&local=true")).Contains(",2]", StringComparison.Ordinal), Within);
            Assert.Contains("[\"autogen\",\"0s\"", await AskAsync(node, "SHOW RETENTION POLICIES ON db"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task What_a_node_has_deleted_alone_is_not_deleted_in_the_cluster_that_it_joins()
    {
        var (first, second) = (Config("1"), Config("2"));
        await using var a = await StartedAsync(first);
        await using var b = await StartedAsync(second);
        await WriteAsync(first, "m f=1 1\nm f=2 2");
        await WriteAsync(second, "m f=50 5");
        Assert.DoesNotContain("error", await AskAsync(second, "DELETE FROM m WHERE time < 2; DROP DATABASE db"), StringComparison.Ordinal);
        await WriteAsync(second, "m f=4 3");

        await MeetAsync(b, a);

        await BothHaveAsync(first, second, ",7,3]");
    }

    [Theory]
    [InlineData("DELETE FROM m WHERE time <= 2")]
    [InlineData("DROP MEASUREMENT m")]
    [InlineData("DROP DATABASE db")]
    public async Task A_node_keeps_its_points_out_of_a_cluster_whose_deletion_would_remove_them(string deletion)
    {
        var (first, second) = (Config("1"), Config("2"));
        await using var a = await StartedAsync(first);
        var b = await StartedAsync(second);
        await WriteAsync(second, "m,of=b f=1 1");
        await WriteAsync(first, "m,of=a f=2 2");
        Assert.DoesNotContain("error", await AskAsync(first, deletion), StringComparison.Ordinal);
        await WriteAsync(first, "m,of=a f=4 3");

        await MeetAsync(b, a);

        await Eventually.True("it says why", async () =>
            (await AskAsync(second, "SELECT f FROM m")).Contains("would remove points", StringComparison.Ordinal), Within);
        Assert.Contains(",4,1]", await AskAsync(first, "SELECT sum(f), count(f) FROM m"), StringComparison.Ordinal);
        Assert.Equal(CommandResult.Ok, await b.Cluster.ResetAsync(hard: true, TestContext.Current.CancellationToken));
        await b.DisposeAsync();
        await using var alone = await StartedAsync(second);
        Assert.Contains("[1,1]", await AskAsync(second, "SELECT f FROM m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Points_that_a_clusters_deletions_do_not_cover_join_it()
    {
        var (first, second) = (Config("1"), Config("2"));
        await using var a = await StartedAsync(first);
        await using var b = await StartedAsync(second);
        await WriteAsync(second, "m f=1 5");
        await WriteAsync(first, "m f=50 1\nm f=2 6");
        Assert.DoesNotContain("error", await AskAsync(first, "DELETE FROM m WHERE time < 3"), StringComparison.Ordinal);
        await WriteAsync(second, "m f=4 2"); // It is later than the deletion.

        await MeetAsync(b, a);

        await BothHaveAsync(first, second, ",7,3]");
    }

    [Fact]
    public async Task A_node_brings_its_points_into_a_cluster_with_other_shards()
    {
        Setting[] others = [new("timeseries_strategy", "ByMeasurement"), new("timeseries_shards", "3")];
        var (first, second) = (Config("1") with { RangeSettings = others }, Config("2"));
        await using var a = await StartedAsync(first);
        await using var b = await StartedAsync(second);
        await WriteAsync(first, "m f=1 1");
        await WriteAsync(second, string.Join('\n', Enumerable.Range(0, 100).Select(n => $"m,n={n} f=2 2")));

        await MeetAsync(b, a);

        await BothHaveAsync(first, second, ",201,101]");
        await WriteAsync(second, "m f=9 9");
        await BothHaveAsync(first, second, ",210,102]");
    }

    [Fact]
    public async Task A_lone_node_answers_without_shards_until_it_gets_a_database()
    {
        var config = Config("1");
        await using var node = await StartedAsync(config);

        foreach (var query in new[] { "SHOW DATABASES", "SHOW QUERIES", "SHOW CONTINUOUS QUERIES" })
        {
            Assert.DoesNotContain("error", await AskAsync(config, query), StringComparison.Ordinal);
        }

        Assert.Contains("database not found", await AskAsync(config, "SELECT f FROM m"), StringComparison.Ordinal);
        Assert.Null(node.Cluster.Topology.Placement);
        Assert.DoesNotContain("error", await AskAsync(config, "CREATE DATABASE db"), StringComparison.Ordinal);
        Assert.Equal(SchemaLog.MergedIndex + 1, node.Cluster.Topology.Schema.Index);
    }

    [Fact]
    public async Task A_field_that_has_another_type_in_the_cluster_is_named_and_hidden_from_nobody()
    {
        var (first, second) = (Config("1"), Config("2"));
        await using var a = await StartedAsync(first);
        await using var b = await StartedAsync(second);
        await WriteAsync(first, "m f=1 1");
        await WriteAsync(second, "m f=\"two\" 2");

        await MeetAsync(b, a);

        await Eventually.True("it says why", async () => (await AskAsync(second, "SELECT f FROM m")).Contains("Field 'f' of 'm' in database 'db' has another type", StringComparison.Ordinal), Within);
        Assert.Contains("[1,1]", await AskAsync(first, "SELECT f FROM m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Points_that_have_no_place_in_a_cluster_stay_where_they_are_and_clients_are_told()
    {
        var (first, second) = (Config("1") with { RangeSettings = [new Setting("timeseries_strategy", "ByTime:1d")] }, Config("2"));
        await using var a = await StartedAsync(first);
        var b = await StartedAsync(second);
        await WriteAsync(first, "m f=1 1");
        await WriteAsync(second, "m f=2 2");

        await MeetAsync(b, a);

        for (var starts = 0; starts < 2; starts++)
        {
            await Eventually.True("it says why", async () => (await AskAsync(second, "SELECT f FROM m")).Contains("were placed by sharding_strategy = \\\"BySeries", StringComparison.Ordinal), Within);
            await b.DisposeAsync();
            b = await StartedAsync(second); // with keys and assertions as before
        }

        await b.DisposeAsync();
        Assert.Contains("[1,1]", await AskAsync(first, "SELECT f FROM m"), StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static async Task MeetAsync(NodeHost one, NodeHost other)
    {
        await one.Cluster.MeetAsync("127.0.0.1", other.Cluster.Topology.Find(other.Cluster.Self)!.Endpoints.RespPort, TestContext.Current.CancellationToken);
        await Eventually.True("one cluster", () => one.Cluster.Topology.Nodes.Count == 2 && other.Cluster.Topology.Nodes.Count == 2, Within);
    }

    private static async Task<NodeHost> StartedAsync(NodeConfig config)
    {
        var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.True(host is not null, failure?.Message);
        return host;
    }

    private async Task BothHaveAsync(NodeConfig first, NodeConfig second, string sumAndCount)
    {
        foreach (var node in new[] { first, second })
        {
            await Eventually.True("all points are on both", async () =>
                (await AskAsync(node, "SELECT sum(f), count(f) FROM m", "&local=true")).Contains(sumAndCount, StringComparison.Ordinal), Within);
        }
    }

    private async Task WriteAsync(NodeConfig node, string points)
    {
        Assert.DoesNotContain("error", await AskAsync(node, "CREATE DATABASE db"), StringComparison.Ordinal);
        using var answer = await _http.PostAsync(new Uri($"http://127.0.0.1:{node.LineProtocolPort}/write?db=db"), new StringContent(points), TestContext.Current.CancellationToken);
        Assert.Equal(204, (int)answer.StatusCode);
    }

    private async Task<string> AskAsync(NodeConfig node, string query, string more = "")
    {
        using var answer = await _http.PostAsync(
            new Uri($"http://127.0.0.1:{node.LineProtocolPort}/query?db=db&epoch=ns{more}"), new FormUrlEncodedContent([new("q", query)]), TestContext.Current.CancellationToken);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private NodeConfig Config(string name) => new()
    {
        DataDir = Path.Combine(_directory, name),
        Assertions = false,
        TimeSeries = true,
        RespPort = Loopback.FreePort(),
        ApiPort = Loopback.FreePort(),
        RpcPort = Loopback.FreePort(),
        SwimPort = Loopback.FreePort(),
        LineProtocolPort = Loopback.FreePort(),
        SwimProfile = "local",
    };
}
