using Trefoil.Primitives;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Cluster;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Agreement;

/// <summary>What is said at one node reaches all: at once those that are there, by comparison the others.</summary>
public sealed class SchemaSpreadTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_change_is_so_on_all_nodes_when_it_is_answered_whoever_was_asked()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 2);
        await cluster.ChangeAsync(1, new StoreChange.CreateDatabase("other"));
        Assert.Equal(["db other", "db other", "db other"], Enumerable.Range(0, 3).Select(cluster.Databases));
        await cluster.WriteAsync(2, null, [.. Enumerable.Range(0, 20).Select(i => $"m,host=h{i} v=1 1"), "m,host=h0 v=2 2"]);

        Assert.Null(await cluster.ChangeAsync(0, new StoreChange.Delete("db", SeriesSelector.All, 1, 1)));
        Assert.Equal(["m,host=h0 v: 2=2"], Enumerable.Range(0, 3).Select(cluster.Show).Where(points => points.Length > 0).Distinct());

        Assert.Null(await cluster.ChangeAsync(1, new StoreChange.DropMeasurement("db", "m")));
        Assert.All(Enumerable.Range(0, 3), node => Assert.Equal("", cluster.Show(node)));
        Assert.Equal("database not found: none", await cluster.ChangeAsync(2, new StoreChange.DropMeasurement("none", "m")));
    }

    [Fact]
    public async Task A_node_that_was_away_gets_by_comparison_what_was_said_meanwhile_and_the_others_what_it_said()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3);
        await cluster.WriteAsync(0, null, "m v=1 1", "n v=1 1");
        await cluster.StopListeningAsync(2);
        await cluster.ChangeAsync(0, new StoreChange.DropMeasurement("db", "m"));
        await cluster.ChangeAsync(1, new StoreChange.CreateDatabase("other"));
        Assert.Equal("m v: 1=1\nn v: 1=1", cluster.Show(2));
        await cluster.ListenAgainAsync(2);

        await using var comparing = cluster.Compare(2);
        await comparing.Looked;
        await Eventually.True("it knows all", () => (cluster.Show(2), cluster.Databases(2)) == ("n v: 1=1", "db other"), Long);
    }

    [Fact]
    public async Task A_node_that_never_answers_costs_a_short_wait_once()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 1);
        await cluster.FreezeAsync(1);

        var first = cluster.ChangeAsync(0, new StoreChange.CreateDatabase("first"));
        await Eventually.True("the others have it", () => cluster.Databases(2) == "db first", Long);
        Assert.False(first.IsCompleted);
        await Eventually.True("it is answered", () => Passes(cluster.Clock, first), Long);
        Assert.InRange(cluster.Clock.Elapsed, SchemaPeers.Patience, 2 * SchemaPeers.Patience);

        await cluster.ChangeAsync(0, new StoreChange.CreateDatabase("second")).WaitAsync(Long, TestContext.Current.CancellationToken);
        Assert.Equal("db first second", cluster.Databases(2));
    }

    [Fact]
    public async Task What_is_said_later_stands_above_what_was_heard_and_clocks_far_ahead_are_refused()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

        var taken = await cluster.TakeAsync(1, new SchemaRecord.DropDatabase("db", At(nowMs)), new SchemaRecord.DropDatabase("other", At(nowMs + PointCalls.MaxAheadMs + 60_000)));

        Assert.Equal((1, "the clocks of the nodes are more than ten minutes apart"), (taken!.Changed, Assert.Single(taken.Errors)));
        Assert.InRange(cluster.Now(1), nowMs, nowMs + 60_000);
        Assert.Null(await cluster.ChangeAsync(1, new StoreChange.CreateDatabase("db")));
        Assert.Equal(("db", "db"), (cluster.Databases(0), cluster.Databases(1)));
        Assert.Equal("autogen", Assert.IsType<SchemaRecord.PreferPolicy>(Assert.Single((await cluster.TakeAsync(0, new SchemaRecord.PreferPolicy("db", "p", At(1))))!.Newer)).Policy);
    }

    private static HybridTime At(long ms) => new(ms, 0, new NodeId(7, 7));

    private static bool Passes(FakeClock clock, Task change)
    {
        clock.Advance(change.IsCompleted ? TimeSpan.Zero : SchemaPeers.Patience / 10);
        return change.IsCompleted;
    }
}
