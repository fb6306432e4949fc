using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Downsampling;

public sealed class SelectIntoTests
{
    private const string Minutes =
        "WHERE time >= '2026-01-01T12:00:00Z' AND time < '2026-01-01T12:03:00Z' GROUP BY time(1m)";

    [Theory]
    [InlineData("* INTO o FROM m GROUP BY *", 3,
        "h=a 12:00 true 3 x 1; h=b 12:00 null null null 5; h=b 12:02 null null null 7")]
    [InlineData("v, h INTO o FROM m WHERE h = 'b'", 2, "12:00 b 5; 12:02 b 7")]
    [InlineData("top(v, h, 2) INTO o FROM m", 2, "h=a 12:00 1; h=b 12:02 7")]
    [InlineData("bottom(v, 1), h INTO o FROM m", 1, "12:00 1 a")]
    [InlineData($"count(v) INTO o FROM m {Minutes}", 2, "12:00 2; 12:02 1")]
    [InlineData($"sum(v) INTO o FROM m {Minutes} fill(9)", 3, "12:00 6; 12:01 9; 12:02 7")]
    [InlineData("sqrt(v - 6) INTO o FROM m", 1, "12:02 1")]
    [InlineData("time AS t, v INTO o FROM m WHERE v = 7", 1, "12:02 7")]
    [InlineData("v INTO o FROM nothing", 0, "")]
    public async Task Rows_become_points(string select, int written, string stored)
    {
        await using var node = new ContinuousNode();
        await node.WriteAsync("m,h=a v=1,i=3i,s=\"x\",b=true 0", "m,h=b v=5 0", "m,h=b v=7 2");

        Assert.Equal($"00:00 {written}", node.Ask("SELECT " + select));
        Assert.Equal(stored, node.Ask("SELECT * FROM o GROUP BY *"));
    }

    [Theory]
    [InlineData("v INTO no..o FROM m", "database not found: no")]
    [InlineData("v INTO no.o FROM m", "retention policy not found: no")]
    [InlineData("v AS time INTO o FROM m", "a field cannot be named time")]
    [InlineData("v INTO \"a\\nb\" FROM m", "names of measurements and fields")]
    [InlineData("count(v) AS v INTO m FROM m", "partial write: field type conflict")]
    [InlineData("sum(v) INTO day.o FROM m", "partial write: points beyond retention policy dropped=1")]
    [InlineData("v INTO o FROM twice", "two values of v have the time")]
    public async Task What_cannot_be_stored_is_an_error(string select, string error)
    {
        await using var node = new ContinuousNode();
        node.Ask("CREATE RETENTION POLICY day ON d DURATION 1d REPLICATION 1");
        await node.WriteAsync("m v=1 0", "twice,h=a v=1 0", "twice,h=b v=2 0");

        Assert.StartsWith("error: " + error, node.Ask("SELECT " + select), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_result_goes_in_bounded_batches_survives_a_full_queue_and_stops_when_killed()
    {
        await using var node = new ContinuousNode();
        await node.WriteAsync([.. Enumerable.Range(0, 50_000).Select(i => $"m{i % 2},h={i % 7} v={i}i {-i}")]);
        var (sink, sizes, isKilling) = (node.Service.Queries.Sink!, new List<int>(), false);
        node.Service.Queries.Sink = (database, policy, batch) =>
        {
            sizes.Add(batch.Bytes.Length);
            _ = isKilling ? node.Ask("KILL QUERY " + node.Ask("SHOW QUERIES").Split(' ')[0]) : "";
            return sizes.Count == 2
                ? Task.FromResult<WriteResult>(new WriteResult.Full())
                : sink(database, policy, batch);
        };

        Assert.Equal("00:00 50000", node.Ask("CREATE DATABASE e; SELECT * INTO e..:MEASUREMENT FROM /m/ GROUP BY *"));
        Assert.Equal(node.Ask("SELECT sum(v) FROM /m/ GROUP BY *"), node.Ask("SELECT sum(v) FROM e../m/ GROUP BY *"));
        Assert.InRange(sizes.Max(), 1, 300_000);

        (isKilling, var before) = (true, sizes.Count);
        Assert.Equal("error: query interrupted", node.Ask("SELECT * INTO o FROM /m/ GROUP BY *"));
        Assert.Equal(before + 1, sizes.Count);
    }
}
