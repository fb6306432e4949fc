using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>What it costs to regain points, in calls, syncs and bytes.</summary>
public sealed class CopyCostTests : IDisposable
{
    private const long Second = 1_000_000_000;
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 16);

    private readonly SeriesWorld _full = StoreSession.Open(Placement, new());
    private readonly SeriesWorld _short = StoreSession.Open(Placement, new());

    public void Dispose()
    {
        _full.Dispose();
        _short.Dispose();
    }

    [Theory]
    [InlineData(40, 17_280, 300)] // 60 days
    [InlineData(4, 8760, 3600)] // a year
    [InlineData(4, 3650, 86_400)] // most windows are empty
    [InlineData(20_000, 5, 60)]
    public void A_wiped_node_gets_its_points_in_a_few_calls_for_each_shard(int series, int rows, int stepSeconds)
    {
        Write(_full, series, rows, stepSeconds * Second, (_, _) => true);
        _full.Seal();

        var copy = new StoreSession(_short, _full).Finish(maxCalls: 1 + (2 * Placement.ShardCount));

        Assert.InRange(copy.Syncs, 1, 3 * Placement.ShardCount);
        var prefixes = Partition.PrefixSize * _full.KeysBetween([Partition.FirstByte], []);
        var catalog = _full.Ordered.ApproximateBytes([BlockKeys.Table], [BlockKeys.VersionTable + 1]);
        Assert.InRange(copy.Report.Bytes, 1, catalog + _full.Ordered.ApproximateBytes([Partition.FirstByte], []) - prefixes);
        Assert.Equal((long)series * rows, copy.Report.Values);
        Assert.Equal(StoreSession.Digests(_full), StoreSession.Digests(_short));
        Assert.Equal(1, new StoreSession(_short, _full).Finish().Calls);
    }

    [Theory]
    [InlineData(300, 400, 1.1)] // sparse: the windows at both ends come whole
    [InlineData(1, 10, 1)] // dense: most of the window is there
    public void A_node_that_missed_a_stretch_of_time_gets_little_more_than_that(
        int stepSeconds, int missed, double factor)
    {
        const int Series = 200, Rows = 2000;
        Write(_full, Series, Rows, stepSeconds * Second, (_, _) => true);
        Write(_short, Series, Rows, stepSeconds * Second, (_, row) => row < 1000 || row >= 1000 + missed);

        var repair = new StoreSession(_short, _full).Finish(maxCalls: 500);

        Assert.InRange(repair.Report.Values, Series * missed, factor * Series * missed);
        Assert.Equal(StoreSession.Digests(_full), StoreSession.Digests(_short));
    }

    [Fact]
    public void Missed_minutes_take_a_few_calls_and_not_several_for_each()
    {
        Write(_full, 200, 2000, Second, (_, _) => true);
        Write(_short, 200, 2000, Second, (_, row) => row is < 1000 or >= 1600);

        var repair = new StoreSession(_short, _full).Finish(maxCalls: 1 + (4 * Placement.ShardCount));

        Assert.InRange(repair.Report.Values, 200 * 600, 200 * (600 + (2 * 69)));
        Assert.Equal(StoreSession.Digests(_full), StoreSession.Digests(_short));
    }

    [Fact]
    public void A_copy_that_was_broken_off_goes_on_with_the_series_that_are_missing()
    {
        Write(_full, 160, 1000, 300 * Second, (_, _) => true);
        Write(_short, 160, 1000, 300 * Second, (series, _) => series != 7);

        var repair = new StoreSession(_short, _full).Finish(maxCalls: 4);

        Assert.Equal(1000, repair.Report.Values);
        Assert.Equal(StoreSession.Digests(_full), StoreSession.Digests(_short));
    }

    [Fact]
    public void A_long_series_comes_in_pages_around_the_points_that_clients_write_meanwhile()
    {
        const int Rows = 1_200_000;
        Write(_full, 1, Rows, Second / 1000, (_, _) => true);
        var copy = new StoreSession(_short, _full);

        for (var version = 1ul << 60; copy.Step(); version++)
        {
            string[] points = [$"m,host=0 v=-1 {(Rows - 100_000) * (Second / 1000)}", $"m,host=0 v=-2 {Rows * Second}"];
            Array.ForEach<SeriesWorld>(
                copy.Report.Values > 0 ? [_full, _short] : [], world => world.Merge(version, points));
        }

        Assert.Equal((null, 4), (copy.Report.Failure, copy.Calls));
        Assert.Equal(StoreSession.Digests(_full), StoreSession.Digests(_short));
    }

    /// <summary>In the order of time, with a version for about 5000 points.</summary>
    private static void Write(SeriesWorld world, int series, int rows, long stepNs, Func<int, int, bool> has)
    {
        var (batch, rowsPerBatch) = (new PointBatch(), Math.Max(1, 5000 / series));
        var hosts = Enumerable.Range(0, series).Select(host => System.Text.Encoding.UTF8.GetBytes($"{host}")).ToArray();
        for (var first = 0; first < rows; first += rowsPerBatch, batch.Clear())
        {
            for (var row = first; row < Math.Min(rows, first + rowsPerBatch); row++)
            {
                foreach (var host in Enumerable.Range(0, series).Where(host => has(host, row)))
                {
                    Add(batch, hosts[host], (((31L * row * row) + host) % 1000) / 10.0, row * stepNs);
                }
            }

            world.Store.Merge(SeriesWorld.Database, "", batch, (ulong)(1000 + first) << 16);
            world.Store.Commit();
        }
    }

    private static void Add(PointBatch batch, byte[] host, double value, long timeNs)
    {
        if (!batch.Begin(host))
        {
            batch.Series.Begin("m"u8);
            batch.Series.Tag("host"u8, host);
            batch.Series.Complete();
        }

        batch.Float("v"u8, value);
        batch.End(timeNs);
    }
}
