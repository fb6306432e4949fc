using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Unit.TimeSeries.Gather;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>Time in an OR and in SHOW, from one store and from three nodes.</summary>
public sealed class TimeConditionTests : IDisposable
{
    private const string Ends = "(time >= 10 AND time <= 20) OR (time >= 70 AND time <= 80)";

    private readonly AskedCluster _cluster =
        new(new ShardPlacement(new ShardingStrategy.Composite(20), 6), shard => [shard % 3]);

    public TimeConditionTests() => _cluster.Write(
        [.. Enumerable.Range(1, 8).Select(i => $"o,h={(i % 2 == 1 ? 'a' : 'b')} v={i} {i * 10}"), "p,k=x,h=c w=1 45"]);

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(Ends, "1 2 7 8")]
    [InlineData("time >= 10 AND time <= 20 OR time >= 70 AND time <= 80", "1 2 7 8")]
    [InlineData("time = 30 OR 50 = time OR time > now()", "3 5")]
    [InlineData("time < 20 OR time > 60 ORDER BY time DESC LIMIT 2", "8 7")]
    [InlineData($"({Ends}) AND h = 'a' AND time > 10", "7")]
    [InlineData("(h = 'a' AND time < 40) OR (h = 'b' AND time > 50)", "1 3 6 8")]
    [InlineData("v = 2 OR time > 70", "2 8")]
    [InlineData("h = 'a' OR (h = 'b' AND time > 60)", "1 3 5 7 8")]
    [InlineData("v = 4 OR h = 'a' AND (time < 20 OR time > 60)", "1 4 7")]
    [InlineData("h = 'a' OR h = 'b' AND time > 60", "7 8")] // as InfluxDB reads it, and dashboards mean it
    [InlineData("time > 60 AND h = 'a' OR h = 'b' OR h = 'c'", "7 8")]
    public void An_or_of_times_selects_the_points_of_each_term(string condition, string values) => Assert.All(
        ["o", "(SELECT v, h FROM o)"],
        from => Assert.Equal(values, Last($"SELECT v FROM {from} WHERE {condition}")));

    [Theory]
    [InlineData($"SELECT sum(v) FROM o WHERE {Ends}", "18")]
    [InlineData("SELECT last(v) FROM o WHERE time = 20 OR time = 75", "2")]
    [InlineData($"SELECT count(v) FROM o WHERE {Ends} GROUP BY time(30ns)", "2 0 2")]
    [InlineData($"SELECT s FROM (SELECT sum(v) AS s FROM o) WHERE {Ends}", "18")]
    [InlineData($"SELECT s FROM (SELECT s FROM (SELECT sum(v) AS s FROM o GROUP BY time(30ns))) WHERE {Ends}", "3 15")]
    [InlineData($"SELECT max(s) FROM (SELECT sum(v) AS s FROM o WHERE {Ends} GROUP BY h)", "10")]
    public void Aggregates_leave_out_the_points_between_the_ranges(string query, string values) =>
        Assert.Equal(values, Last(query));

    [Theory]
    [InlineData("SHOW TAG VALUES FROM o WITH KEY = h WHERE time > 70", "b")]
    [InlineData("SHOW TAG VALUES WITH KEY = h WHERE time > 40 AND time < 50", "c")]
    [InlineData("SHOW TAG VALUES WITH KEY = h WHERE time > now() - 1m", "")]
    [InlineData("SHOW TAG VALUES WITH KEY = h WHERE time < now() - 1m AND h != 'a'", "b c")]
    [InlineData("SHOW TAG VALUES WITH KEY = h WHERE time = 10 OR time = 70", "a")]
    [InlineData("SHOW TAG KEYS WHERE time > 50", "h")]
    [InlineData("SHOW SERIES WHERE time >= 45 AND time < 60", "o,h=a p,h=c,k=x")]
    [InlineData("SHOW SERIES WHERE (h = 'a' AND time = 20) OR (h = 'b' AND time = 40)", "o,h=b")]
    [InlineData("SHOW MEASUREMENTS WHERE time = 45", "p")]
    [InlineData("SHOW SERIES CARDINALITY WHERE time >= 45", "2 1")]
    [InlineData("SHOW MEASUREMENT CARDINALITY WHERE time > 45", "1")]
    [InlineData("SHOW TAG VALUES EXACT CARDINALITY WITH KEY = h WHERE time < 20", "1")]
    [InlineData("SHOW TAG KEY CARDINALITY WHERE time > 10 AND time < 50 GROUP BY h", "1 1 2")]
    public void Show_lists_what_has_a_point_at_the_time(string query, string values) =>
        Assert.Equal(values, Last(query));

    [Fact]
    public void Show_does_not_count_deleted_points()
    {
        _cluster.Whole.Ask("DELETE FROM o WHERE time = 80");

        Assert.Empty(_cluster.Whole.Ask("SHOW SERIES WHERE time > 70"));
    }

    [Theory]
    [InlineData($"DELETE FROM o WHERE {Ends}")]
    [InlineData("DELETE FROM o WHERE time < 30 OR time < 50")]
    [InlineData("DROP SERIES FROM o WHERE h = 'a' OR time < 30")]
    public void A_deletion_with_time_in_an_or_is_refused(string query)
    {
        Assert.Contains("cannot have time in an OR", Assert.Single(_cluster.Whole.Ask(query)));
        Assert.Equal("8", Last("SELECT count(v) FROM o"));
    }

    [Fact]
    public void Terms_that_all_have_one_range_work_in_queries_and_deletions()
    {
        const string Same = "(h = 'a' AND time > 60) OR (h = 'b' AND time > 60)";

        Assert.Equal("7 8", Last($"SELECT v FROM o WHERE {Same}"));
        Assert.Equal("8", Last("SELECT v FROM o WHERE time > 70 OR (h = 'a' AND time > 70)"));
        Assert.Empty(_cluster.Whole.Ask($"DELETE FROM o WHERE {Same}"));
        Assert.EndsWith(" 6", _cluster.Whole.Ask("SELECT count(v) FROM o")[^1], StringComparison.Ordinal);
    }

    /// <summary>The last cell of each row.</summary>
    private string Last(string query) => string.Join(' ', GatheredAnswerTests.Compare(_cluster, 1, query)
        .Where(line => !line.Contains('{', StringComparison.Ordinal))
        .Select(line => line.StartsWith("error", StringComparison.Ordinal) ? line : line.Split(' ')[^1]));
}
