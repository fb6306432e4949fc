using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>EXPLAIN, SHOW QUERIES and KILL QUERY in a cluster.</summary>
public sealed class QueryControlTests : IDisposable
{
    private readonly AskedCluster _cluster =
        new(new ShardPlacement(new ShardingStrategy.BySeries(), 6), shard => [shard % 3]);

    public QueryControlTests() => _cluster.Write(Enumerable.Range(0, 60).Select(i => $"m,h=h{i % 20} v={i} {i}"));

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Explain_names_what_is_computed_where_and_reads_no_value()
    {
        var read = 0L;
        _cluster.Said = (_, _, parts) => parts.Select(part =>
        {
            read += part.Points;
            return part;
        });

        Assert.Equal(
            [
                "{} QUERY PLAN", "EXPRESSION: mean(v::float)", "COMPUTED FROM: partial mean() by the owners",
                "EXPRESSION: median(v::float)", "COMPUTED FROM: all points, on this node", "CONDITION: h::tag != 'h1'",
                "FROM TIME: 1970-01-01T00:00:00Z", "GROUP BY: h", "MEASUREMENTS: g.autogen.m", "NUMBER OF SERIES: 19",
                "NUMBER OF GROUPS: 19", "SHARDS ON node1: 0, 3", "SHARDS ON node2: 1, 4", "SHARDS ON node3: 2, 5",
            ],
            _cluster[0].Ask("EXPLAIN SELECT mean(v), median(v) FROM m WHERE h != 'h1' AND time >= 0 GROUP BY h"));
        Assert.Equal(0, read);
    }

    [Fact]
    public void Explain_analyze_counts_what_the_query_reads_and_gives_and_writes_nothing()
    {
        const string Query = "EXPLAIN ANALYZE SELECT v INTO n FROM (SELECT v FROM m WHERE time < 40) GROUP BY h";
        foreach (var lines in new[] { _cluster.Whole.Ask(Query), _cluster[1].Ask(Query) })
        {
            Assert.Contains("  NUMBER OF SERIES: 20", lines);
            Assert.Matches(@"^EXECUTION TIME: [\d.]+ms$", lines[^4]);
            Assert.Equal(["VALUES READ: 40", "SERIES RETURNED: 20", "ROWS RETURNED: 40"], lines.TakeLast(3));
        }

        Assert.Empty(_cluster.Whole.Ask("SELECT v FROM n"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ON node3")]
    [InlineData(" ON \"127.0.0.1\"")]
    public async Task A_query_is_seen_and_killed_from_any_node(string on)
    {
        await using var spared = await StartAsync(1);
        await using var running = await StartAsync(2);
        var id = Row("node3")[0];

        Assert.Equal([$"error: no such query id: {id}"], _cluster[0].Ask($"KILL QUERY {id} ON node2"));
        Assert.StartsWith("error: no such host: x", _cluster[0].Ask($"KILL QUERY {id} ON x")[0]);
        Assert.Empty(_cluster[0].Ask($"KILL QUERY {id}{on}"));

        Assert.Equal(("running", "killed"), (Row("node2")[^2], Row("node3")[^2]));
        Assert.True(await running.MoveNextAsync());
        Assert.Equal("query interrupted", running.Current.Error);
    }

    [Fact]
    public void A_node_that_cannot_be_asked_is_named()
    {
        _cluster.Said = (node, _, parts) => node == _cluster.Nodes[1] ? [new Part.Lost("down")] : parts;

        Assert.Equal("null null null null unknown: down node2", string.Join(' ', Row("node2")));
        Assert.Equal(["error: no such query id: 7; cannot ask node2: down"], _cluster[0].Ask("KILL QUERY 7"));
    }

    private string[] Row(string host) =>
        _cluster[0].Ask("SHOW QUERIES").Select(line => line.Split(' ')).First(row => row[^1] == host);

    private async Task<IAsyncEnumerator<QueryResult>> StartAsync(int node)
    {
        var stop = TestContext.Current.CancellationToken;
        var running = _cluster[node].Engine
            .RunAsync(AskedStore.Parse("SELECT v FROM m GROUP BY h"), new() { Database = "g", ChunkRows = 1 }, stop)
            .GetAsyncEnumerator(stop);
        Assert.True(await running.MoveNextAsync());
        return running;
    }
}
