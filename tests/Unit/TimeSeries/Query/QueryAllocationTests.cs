using Trefoil.TimeSeries.Query;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>What queries allocate becomes garbage collections, which pause the keys too.</summary>
[Collection(nameof(Exclusive))] // All queries share the pages.
public sealed class QueryAllocationTests
{
    private const int Hosts = 20, PointsEach = 12_000;

    [Theory]
    [InlineData("SELECT percentile(v, 95) FROM m WHERE time >= 0 AND time < 12000 GROUP BY time(6ns), h", 24)]
    [InlineData("SELECT mean(v) FROM m WHERE time >= 0 AND time < 12000 GROUP BY time(6ns), h", 24)]
    [InlineData("SELECT stddev(v) FROM m", 4)]
    [InlineData("SELECT max(v) FROM (SELECT v FROM m)", 120)]
    public void A_repeated_query_allocates_few_bytes_for_each_point(string query, int most)
    {
        using var store = new AskedStore();
        store.Write(Enumerable.Range(0, Hosts * PointsEach).Select(i => $"m,h={i % Hosts} v={i % 97} {i / Hosts}"));
        var first = store.Ask(query);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var results = store.Results(query);
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Null(results[^1].Error);
        Assert.Equal(first, AskedStore.Lines(results, exactly: false));
        Assert.InRange(bytes / (double)(Hosts * PointsEach), 0.01, most);
    }

    [Theory]
    [InlineData("median", 0)]
    [InlineData("median", 700)]
    [InlineData("max", 0)]
    public void A_streamed_answer_allocates_less_than_its_rows_take(string function, int chunkRows)
    {
        using var store = new AskedStore(new QueryLimits { Memory = new QueryMemory(512 << 20) });
        store.Write(Enumerable.Range(0, Hosts * PointsEach).Select(i => $"m,h={i % Hosts} v={i % 97} {i / Hosts}"));
        var query = AskedStore.Parse(
            $"SELECT {function}(v) FROM m WHERE time >= 0 AND time < 12000 GROUP BY time(1ns), h");
        var request = new QueryRequest { Database = "g", IsStreamed = true, ChunkRows = chunkRows };
        Sum();

        var before = GC.GetAllocatedBytesForCurrentThread();
        var sum = Sum();
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(Enumerable.Range(0, Hosts * PointsEach).Sum(i => i % 97), sum);
        Assert.InRange(bytes / (double)(Hosts * PointsEach), 0.01, 2 * RowTable.CellBytes);

        double Sum() => store.Engine.RunAsync(query, request).ToBlockingEnumerable().SelectMany(piece => piece.Series)
            .Sum(series => Enumerable.Range(0, series.Count).Sum(row => series[row][1].Float));
    }

    [Fact]
    public void A_table_ends_with_its_lease_unless_it_has_moved()
    {
        using var budget = new Budget(new QueryLimits(), default);
        using var lease = new Lease(budget);
        RowTable ended = new(3, lease), kept = new(3, lease);
        for (var row = 0; row < 5000; row++)
        {
            ended.Add(row, Cell.Of("ended"));
            kept.Add(row, Cell.Of((long)row));
        }

        budget.Keep(kept);
        lease.Clear();
        var next = new RowTable(1, lease);

        Assert.Throws<IndexOutOfRangeException>(() => ended[0][0]);
        Assert.All(Enumerable.Range(0, 5000), row => Assert.True(next.Add(-row)[0].IsNull));
        Assert.All(Enumerable.Range(0, 5000), row => Assert.Equal((row, row), (kept.Times[row], kept[row][0].Integer)));
    }
}
