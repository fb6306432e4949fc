using Trefoil.Sharding;
using Trefoil.TimeSeries.Agreement;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Cluster;
using Trefoil.Unit.TimeSeries.Http;
using Trefoil.Unit.TimeSeries.Prometheus;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Agreement;

/// <summary>A node that was not told of a database or a policy asks its peers before it denies them.</summary>
public sealed class MissedSchemaTests
{
    private const string Database = "CREATE DATABASE house";
    private const string Policy = "CREATE RETENTION POLICY week ON db DURATION 7d REPLICATION 1";
    private const string Unknown = "SELECT v FROM none..m";
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Database, "/write?db=house")]
    [InlineData(Policy, "/write?db=db&rp=week")]
    [InlineData(Policy, "/api/v2/write?bucket=db/week")]
    [InlineData(Policy, "/api/v3/write_lp?db=db/week")]
    public async Task A_write_finds_what_its_node_missed(string missed, string target)
    {
        await using var cluster = await MissAsync(missed);
        await using var served = await ServeAsync(cluster);

        Assert.Equal("204", await served.SendAsync(HttpMethod.Post, target, new StringContent("m v=1")));
    }

    [Fact]
    public async Task Prometheus_finds_what_its_node_missed()
    {
        await using var cluster = await MissAsync(Database);
        await using var served = await ServeAsync(cluster);
        Assert.Equal("204", await Remote.WriteAsync(served.Http, "house", Remote.Series("__name__=up", (1, 1))));

        await MissAsync(cluster, "CREATE DATABASE garden");
        Assert.Equal("", await Remote.ReadAsync(served.Http, "garden", Remote.Select("__name__=up")));
    }

    [Theory]
    [InlineData(Database, "SELECT v FROM (SELECT v FROM house..m)")]
    [InlineData(Database, "SHOW MEASUREMENTS ON house")]
    [InlineData(Database, "SHOW RETENTION POLICIES ON house")]
    [InlineData(Policy, "EXPLAIN SELECT v FROM week.m")]
    [InlineData(Policy, "SELECT v INTO week.n FROM m")]
    [InlineData(Policy, "SHOW FIELD KEYS FROM week.m")]
    [InlineData(Policy, "SHOW MEASUREMENTS ON db.week")]
    [InlineData(Policy, "SHOW TAG VALUES FROM week.m WITH KEY = k")]
    [InlineData(Database, "SHOW SERIES FROM house..m")]
    public async Task A_statement_finds_what_its_node_missed(string missed, string statement)
    {
        await using var cluster = await MissAsync(missed);

        Assert.Null(await cluster.RunAsync(1, statement));
    }

    [Fact]
    public async Task A_policy_is_dropped_through_a_node_that_missed_it()
    {
        await using var cluster = await MissAsync(Policy);

        Assert.Null(await cluster.RunAsync(1, "DROP RETENTION POLICY week ON db"));
        Assert.DoesNotContain("week", await cluster.SchemaAsync(0, "db"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_share_a_comparison_that_began_after_they_arrived()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        var (asked, released) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await cluster.HoldComparisonsAsync(0, ended =>
        {
            Interlocked.Increment(ref asked);
            return released.Task.WaitAsync(ended);
        });
        Assert.Null(await cluster.RunAsync(1, "SELECT v FROM m").WaitAsync(Long, Ended));

        var first = cluster.RunAsync(1, Unknown);
        await Eventually.True("the peer is asked", () => Volatile.Read(ref asked) == 1, Long);
        var later = Enumerable.Range(0, 20).Select(_ => cluster.RunAsync(1, Unknown)).ToList();
        released.SetResult();

        var errors = await Task.WhenAll(later.Append(first)).WaitAsync(Long, Ended);
        Assert.All(errors, error => Assert.Equal("database not found: none", error));
        Assert.Equal(2, asked);
    }

    [Fact]
    public async Task A_frozen_peer_delays_only_the_first_request()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        var asked = 0;
        await cluster.HoldComparisonsAsync(0, ended =>
        {
            Interlocked.Increment(ref asked);
            return new TaskCompletionSource().Task.WaitAsync(ended);
        });

        var first = cluster.RunAsync(1, Unknown);
        await Eventually.True("the peer is asked", () => Volatile.Read(ref asked) == 1, Long);
        cluster.Clock.Advance(SchemaPeers.Patience);
        Assert.Equal("database not found: none", await first.WaitAsync(Long, Ended));

        var second = cluster.RunAsync(1, Unknown);
        Assert.True(second.IsCompleted, "it waits for the frozen peer again");
        Assert.Equal("database not found: none", await second);
    }

    /// <summary>Only in asynchronous mode does one of two nodes acknowledge a change alone.</summary>
    private static async Task<PointCluster> MissAsync(string statement)
    {
        var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2, ReplicationMode.Asynchronous);
        await MissAsync(cluster, statement);
        return cluster;
    }

    /// <summary>Node 0 acknowledges a statement that does not reach node 1.</summary>
    private static async Task MissAsync(PointCluster cluster, string statement)
    {
        await cluster.StopListeningAsync(1);
        Assert.Null(await cluster.RunAsync(0, statement));
        await cluster.ListenAgainAsync(1);
    }

    private static async Task<ServedStore> ServeAsync(PointCluster cluster)
    {
        var served = await ServedStore.StartingAsync();
        served.Api.Open(cluster.Service(1), cluster.Coordinator(1));
        return served;
    }
}
