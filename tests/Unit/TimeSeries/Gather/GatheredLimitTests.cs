using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>What a query may cost holds for what all nodes do for it.</summary>
public sealed class GatheredLimitTests
{
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 16);

    public static IEnumerable<ITheoryDataRow> Costly() => new TheoryData<QueryLimits, string, string>
    {
        { new QueryLimits { MaxRows = 300 }, "SELECT v FROM m", "max-select-rows limit exceeded: (" },
        { new QueryLimits { MaxPoints = 500 }, "SELECT count(v) FROM m", "max-select-point limit exceeded: (" },
        { new QueryLimits { MaxSeries = 6 }, "SELECT v FROM m, n", "max-select-series limit exceeded: (7/6)" },
        { new QueryLimits { MaxSeries = 6 }, "SHOW SERIES", "max-select-series limit exceeded: (7/6)" },
        { new QueryLimits { MaxBuckets = 300 }, "SELECT mean(v) FROM m GROUP BY time(1ns) fill(none)", "max-select-buckets limit exceeded: (301/300)" },
    };

    [Theory]
    [MemberData(nameof(Costly))]
    internal void A_question_that_costs_too_much_on_all_nodes_together_fails_with_the_reason(QueryLimits limits, string query, string error)
    {
        using var cluster = new AskedCluster(Placement, shard => [shard % 3], limits);
        cluster.Write(Enumerable.Range(0, 600).Select(i => $"m,host=h{i % 6} v={i} {i}"));
        cluster.Write(["n v=1 0"]);

        Assert.StartsWith($"error: {error}", Assert.Single(cluster[0].Ask(query)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_that_is_killed_stops_what_nodes_compute_for_it()
    {
        using var cluster = new AskedCluster(Placement, shard => [shard % 3]);
        cluster.Write(Enumerable.Range(0, 200).Select(i => $"m,host=h{i} v=1 {i}"));
        var (begun, ended) = (0, 0);
        cluster.Said = (_, question, parts) => question.Groups is null ? parts : Count(parts);
        IEnumerable<Part> Count(IEnumerable<Part> parts)
        {
            begun++;
            try
            {
                foreach (var part in parts)
                {
                    yield return part;
                }
            }
            finally
            {
                ended++;
            }
        }

        var stop = TestContext.Current.CancellationToken;
        await using var running = cluster[0].Engine.RunAsync(
            AskedStore.Parse("SELECT v FROM m GROUP BY host"), new QueryRequest { Database = "g", ChunkRows = 1 }, stop).GetAsyncEnumerator(stop);
        Assert.True(await running.MoveNextAsync());
        Assert.Equal((3, 0), (begun, ended));
        Assert.Empty(cluster[1].Ask($"KILL QUERY {cluster[1].Ask("SHOW QUERIES")[1].Split(' ')[0]}"));
        Assert.True(await running.MoveNextAsync());

        Assert.Equal("query interrupted", running.Current.Error);
        Assert.Equal((3, 3), (begun, ended));
    }
}
