using System.Collections.Concurrent;
using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Gather;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>LIMIT ends the work on a series, and changes none of the rows that it leaves.</summary>
public sealed class LimitCostTests
{
    private const string Range = "time >= 0 AND time < 500000";

    private static readonly ShardPlacement Placement = new(new ShardingStrategy.Composite(70), 6);

    private static readonly string[] Calls =
    [
        "mean(v)", "count(v)", "median(v)", "percentile(v, 10)", "percentile(v, 50)", "top(v, 2)", "last(s)",
        "max(v), h", "distinct(w)", "count(distinct(w))", "integral(v)", "derivative(sum(v))", "elapsed(first(s))",
        "difference(count(w))", "non_negative_difference(min(v))", "moving_average(max(w), 3)",
        "cumulative_sum(mean(w))", "difference(derivative(max(v)))", "exponential_moving_average(max(v), 2)",
    ];

    [Theory]
    [InlineData($"SELECT mean(v) FROM m WHERE {Range} GROUP BY time(1ns), * LIMIT 2")]
    [InlineData($"SELECT count(v) FROM m WHERE {Range} GROUP BY time(1ns), * ORDER BY time DESC LIMIT 2 OFFSET 3")]
    [InlineData($"SELECT derivative(max(v)) FROM m WHERE {Range} GROUP BY time(1ns), * LIMIT 2")]
    [InlineData($"SELECT moving_average(max(v), 3) FROM m WHERE {Range} GROUP BY time(1ns), * fill(linear) LIMIT 2")]
    [InlineData($"SELECT median(v) FROM m WHERE {Range} GROUP BY time(1ns), * fill(previous) LIMIT 2")]
    [InlineData($"SELECT sum(v) FROM m WHERE {Range} AND v > 0 GROUP BY time(1ns), * fill(none) LIMIT 2")]
    [InlineData($"SELECT sum FROM (SELECT sum(v) FROM m WHERE {Range} GROUP BY time(1ns) fill(0)) GROUP BY h LIMIT 2")]
    [InlineData("SELECT max(v) FROM m WHERE time >= -400000 AND time < 9 GROUP BY time(1ns), * LIMIT 2 OFFSET 400000")]
    [InlineData("SELECT holt_winters(max(v), 900000, 0) FROM m WHERE time < 9 GROUP BY time(1ns), * LIMIT 2")]
    [InlineData("SELECT difference(v) FROM m GROUP BY * LIMIT 2")]
    public void The_first_rows_need_neither_all_intervals_nor_all_points(string query)
    {
        // All intervals, or the sums of all points, would exceed the memory; all points the limit of rows.
        var limits = new QueryLimits { Memory = new QueryMemory(1), MaxRows = 100 };
        using var cluster = new AskedCluster(new ShardPlacement(new ShardingStrategy.BySeries(), 2), s => [s], limits);
        cluster.Write(Enumerable.Range(0, 10_000).Select(i => $"m,h={i % 2} v={i} {i}"));

        Assert.All([cluster.Whole, cluster[2]], store =>
        {
            var result = Assert.Single(store.Results(query));
            Assert.Null(result.Error);
            Assert.Equal([2, 2], result.Series.Select(series => series.Count));
        });
    }

    [Fact]
    public void A_limit_gives_the_rows_that_the_whole_answer_has_at_its_place()
    {
        var random = new Prng(7);
        using var cluster = new AskedCluster(Placement, shard => [shard % 3]);
        cluster.Write(Points(random));
        string Pick(params string[] choices) => choices[random.Below(choices.Length)];

        for (var round = 0; round < 200; round++)
        {
            var tags = Pick("", ", h");
            var inner = $"SELECT {Pick(Calls)} FROM m WHERE {Pick("time >= 5 AND ", "")}time < 280"
                + $"{Pick("", "", " AND v > 4")} GROUP BY time({Pick("3ns", "10ns", "25ns, 4ns")}){tags}"
                + Pick("", " fill(none)", " fill(1)", " fill(previous)", " fill(linear)");
            var query = Pick(inner, inner, $"SELECT * FROM ({inner})") + Pick("", " ORDER BY time DESC");
            var (limit, offset) = (2 + random.Below(4), random.Below(2) * random.Below(30));
            var limited = $"{query} LIMIT {limit} OFFSET {offset}";
            if (query.Contains("top(", StringComparison.Ordinal))
            {
                // top() does not order the rows of an interval as the query does.
                (limited, offset, query) = ($"{inner} LIMIT {limit}", 0, inner);
            }

            var expected = Rows(cluster.Whole, query, offset, limit).Prepend(limited);
            Assert.Equal(expected, Rows(cluster[round % 3], limited, 0, int.MaxValue).Prepend(limited));
            Assert.Equal(expected, Rows(cluster.Whole, limited, 0, int.MaxValue).Prepend(limited));
        }
    }

    [Theory]
    [InlineData(5, 0)]
    [InlineData(6, 2)]
    public void Other_nodes_are_told_of_the_limit_from_level_6(int level, long expected)
    {
        const string Query = "SELECT sum(v) FROM m WHERE time >= 0 AND time < 280 GROUP BY time(10ns) LIMIT 2";
        using var cluster = new AskedCluster(Placement, shard => [shard % 3]) { Level = level };
        cluster.Write(Points(new Prng(7)));
        var sent = new ConcurrentBag<long>();
        cluster.Said = (_, question, parts) =>
        {
            question.Groups?.Reads.ToList().ForEach(read => sent.Add(read.MaxWindows));
            return parts;
        };

        Assert.Equal(cluster.Whole.Ask(Query), cluster[0].Ask(Query));
        Assert.Equal([expected], sent.Distinct());
    }

    [Fact]
    public void Intervals_with_an_offset_begin_at_the_first_point_if_no_time_is_the_first()
    {
        using var store = new AskedStore();
        store.Write(["m v=1 30", "m v=2 80"]);

        Assert.Equal(
            ["m{} time sum", "29 1", "54 null", "79 2"],
            store.Ask("SELECT sum(v) FROM m WHERE time < 90 GROUP BY time(25ns, 4ns)"));
    }

    [Fact]
    public void A_moving_average_of_more_values_than_there_are_is_empty()
    {
        using var store = new AskedStore();
        store.Write(["m v=1 1", "m v=2 2"]);

        Assert.Empty(store.Ask("SELECT moving_average(v, 4294967296) FROM m"));
    }

    /// <summary>Three series with gaps. The values are whole, so their sums do not depend on an order.</summary>
    private static IEnumerable<string> Points(Prng random) =>
        from time in Enumerable.Range(20, 240)
        where random.Chance(time / 40 % 2 == 0 ? 0.8 : 0.1)
        let other = random.Chance(0.4) ? $",w={random.Below(4)}i,s=\"{time}\"" : ""
        select string.Create(CultureInfo.InvariantCulture, $"m,h={random.Below(3)} v={random.Below(9)}{other} {time}");

    private static List<string> Rows(AskedStore store, string query, int offset, int limit)
    {
        var result = Assert.Single(store.Results(query));
        Assert.Null(result.Error);
        return
        [
            .. from series in result.Series
               from row in Enumerable.Range(0, series.Count).Skip(offset).Take(limit)
               select $"{string.Join(',', series.Tags)} {string.Join(' ', series[row].ToArray())}",
        ];
    }
}
