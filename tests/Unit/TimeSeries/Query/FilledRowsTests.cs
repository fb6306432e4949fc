using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Gather;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>Six series times 100 intervals, where 500 rows are allowed.</summary>
public sealed class FilledRowsTests : IDisposable
{
    private const string Select = "SELECT mean(v) FROM m WHERE ";

    private readonly AskedCluster _cluster = new(
        new ShardPlacement(new ShardingStrategy.BySeries(), 16),
        shard => [shard % 3],
        new QueryLimits { MaxRows = 500, MaxSeries = 6 });

    public FilledRowsTests() => _cluster.Write(Enumerable.Range(0, 6).Select(i => $"m,h={i},r={i % 2} v=1 {i}"));

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Series_times_intervals_is_refused_before_the_first_row() => Assert.All(
        [_cluster.Whole, _cluster[0]],
        store => Assert.StartsWith(
            "max-select-rows limit exceeded: (600/500): 6 series times 100 intervals",
            store.Results(Select + "time >= 0 AND time < 100 GROUP BY time(1ns), h", chunkRows: 1)[0].Error));

    [Theory]
    [InlineData("time >= 1 AND time < 101 GROUP BY time(1ns), h", 500)]
    [InlineData("time >= 0 AND time < 100 GROUP BY time(1ns), r", 200)]
    [InlineData("time >= 0 AND time < 100 GROUP BY time(1ns), h fill(none)", 6)]
    [InlineData("time >= 0 AND time < 100 GROUP BY time(1ns), h LIMIT 10", 60)]
    [InlineData("time >= 0 AND time < 100 GROUP BY time(1ns), h SLIMIT 2", 200)]
    public void Only_rows_that_would_be_given_count(string rest, int rows) => Assert.All(
        [_cluster.Whole, _cluster[0]],
        store => Assert.Equal(rows, store.Results(Select + rest)[0].Series.Sum(series => series.Count)));

    [Fact]
    public void Rows_are_counted_as_they_come_where_only_the_points_say_how_many_there_are() => Assert.StartsWith(
        "max-select-rows limit exceeded",
        _cluster.Whole.Results(Select + "time < 100 GROUP BY time(1ns), h")[0].Error);
}
