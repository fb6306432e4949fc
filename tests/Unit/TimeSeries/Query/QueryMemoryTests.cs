using Trefoil.Http;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Gather;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>Queries share 1 MiB here, and each has one more by itself.</summary>
public sealed class QueryMemoryTests
{
    private const string Exceeded = "max-select-memory-mb limit exceeded";
    private const int Points = 60_000;

    private readonly QueryLimits _limits =
        new() { Memory = new QueryMemory(1 << 20) { LongestWait = TimeSpan.FromMilliseconds(10) } };

    private static IEnumerable<string> Lines => Enumerable.Range(0, Points).Select(i => $"m,h={i % 3} v={i} {i}");

    [Theory]
    [InlineData("SELECT * FROM m", 0, 1, Points)]
    [InlineData("SELECT * FROM m WHERE v >= 0 ORDER BY time DESC LIMIT 50000 OFFSET 5000", Points - 5001, -1, 50_000)]
    public void More_points_than_fit_in_memory_are_streamed_in_order(string query, int first, int step, int count)
    {
        using var store = new AskedStore(_limits with { MaxPoints = 3 * Points }); // no block counts once per page
        store.Write(Lines);

        AssertTimes(store.Results(query, chunkRows: 1000), first, step, count);
    }

    [Theory]
    [InlineData("SELECT * FROM m", 0, 1, int.MaxValue)]
    [InlineData("SELECT * FROM m ORDER BY time DESC", Points - 1, -1, int.MaxValue)]
    [InlineData("SELECT * FROM m", 0, 1, 15)]
    public void Points_of_several_nodes_are_streamed_also_when_one_is_lost(string query, int first, int step, int parts)
    {
        var placement = new ShardPlacement(new ShardingStrategy.ByTime(7000), 3);
        using var cluster = new AskedCluster(placement, shard => [shard, (shard + 1) % 3], _limits);
        cluster.Write(Lines);
        cluster.Said = (node, _, said) => node != cluster.Nodes[1]
            ? said
            : said.Select(part => parts-- > 0 ? part : new Part.Lost("it broke off"));

        AssertTimes(cluster[0].Results(query, chunkRows: 1000), first, step, Points);
        Assert.True(parts is < 0 or > Points, "the node was not lost");
    }

    private static void AssertTimes(List<QueryResult> pieces, int first, int step, int count)
    {
        Assert.Null(pieces[^1].Error);
        Assert.Equal(
            Enumerable.Range(0, count).Select(i => (long)first + (i * step)),
            pieces.Select(piece => piece.Series[0])
                .SelectMany(series => Enumerable.Range(0, series.Count).Select(row => series[row][0].Integer)));
    }

    [Fact]
    public async Task A_query_gets_the_memory_that_writes_give_back_while_it_waits()
    {
        var node = new WorkingMemory(() => 64 << 20);
        var memory = new QueryMemory(node.ForQueries(long.MaxValue)) { LongestWait = TimeSpan.FromMinutes(1) };
        var writes = node.Requests.Lease(node.Requests.Limit);

        var taking = Task.Run(() => memory.TryTake(1 << 20));
        await Eventually.True("it waits", () => memory.HasWaiter, TimeSpan.FromSeconds(30));
        Assert.Equal(memory.Limit, memory.TakenByWrites);
        writes.Dispose();

        Assert.True(await taking);
        Assert.Equal(1 << 20, node.All.Taken);
    }

    [Fact]
    public void What_must_be_held_is_refused_and_its_memory_is_given_back()
    {
        using var store = new AskedStore(_limits);
        store.Write([.. Lines, .. Enumerable.Range(0, 30).Select(i => $"t s=\"{new string('x', 50_000)}\" {i}")]);
        var columns = Enumerable.Range(0, 40).Aggregate("m", (from, _) => $"(SELECT min(*), max(*) FROM {from})");
        string[] queries =
        [
            "SELECT * FROM m",
            "SELECT median(v) FROM m",
            "SELECT mode(s) FROM t",
            "SELECT count(v) FROM (SELECT v FROM m)",
            "SELECT max(v) FROM m GROUP BY time(1ns) fill(none) LIMIT 1 OFFSET 59999",
            $"SELECT * FROM {columns}",
        ];

        Assert.All(queries, query => Assert.StartsWith(Exceeded, store.Results(query)[0].Error));
        Assert.Equal(0, _limits.Memory.Taken);
        Assert.Equal($"0 {Points}", store.Ask("SELECT count(v) FROM m WHERE v >= 0")[1]);
    }

    [Fact]
    public void Small_queries_are_answered_while_others_hold_all_memory()
    {
        using var store = new AskedStore(_limits);
        store.Write(Lines);
        const string Larger = "SELECT v FROM m LIMIT 12000";
        Assert.Null(store.Results(Larger)[0].Error);

        Assert.True(_limits.Memory.TryTake(1 << 20));

        Assert.StartsWith(Exceeded, store.Results(Larger)[0].Error);
        Assert.Null(store.Results("SELECT v FROM m LIMIT 100")[0].Error);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_largest_of_the_statements_that_run_out_of_memory_together_goes_on(bool isLargestFirst)
    {
        const int MiB = 1 << 20;
        var limits = new QueryLimits { Memory = new QueryMemory(8 * MiB) { LongestWait = TimeSpan.FromMinutes(1) } };
        using Budget large = new(limits, default), small = new(limits, default);
        large.Hold(5 * MiB);
        small.Hold(3 * MiB);

        var first = GrowAsync(isLargestFirst ? large : small);
        Assert.True(SpinWait.SpinUntil(() => limits.Memory.HasWaiter, TimeSpan.FromMinutes(1)));
        var second = GrowAsync(isLargestFirst ? small : large);
        var (survivor, loser) = isLargestFirst ? (first, second) : (second, first);

        Assert.StartsWith(Exceeded, (await Assert.ThrowsAsync<QueryFailure>(() => loser)).Message);
        small.Dispose();
        await survivor;
        Assert.Equal(6 * MiB, limits.Memory.Taken);
        Assert.Throws<QueryFailure>(() => large.Hold(3 * MiB)); // It can never fit, so it does not wait.

        static Task GrowAsync(Budget budget) => Task.Factory.StartNew(
            () => budget.Hold(MiB), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    [Theory]
    [InlineData("SELECT v FROM m LIMIT 1000000", false)]
    [InlineData("SELECT max(v) FROM m GROUP BY time(1ns) fill(none)", true)]
    public void The_coordinator_and_its_peers_keep_to_the_limit(string query, bool peerRefuses)
    {
        var placement = new ShardPlacement(new ShardingStrategy.BySeries(), 1);
        using var cluster = new AskedCluster(placement, _ => [1], _limits);
        cluster.Write(Lines.Concat(Lines.Take(10_000).Select(line => "m,more=1" + line[1..]))); // above 2 MiB of rows
        var refused = false;
        cluster.Said = (_, _, parts) => parts.Select(part =>
        {
            refused |= part is Part.Refused;
            return part;
        });

        Assert.StartsWith(Exceeded, cluster[0].Results(query, chunkRows: 1000)[^1].Error);
        Assert.Equal((peerRefuses, 0L), (refused, _limits.Memory.Taken));
    }
}
