using System.Text;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Unit.Storage.Ordered;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

public sealed class TimeSeriesPumpTests : IDisposable
{
    private readonly RocksDirectory _rocks = new();
    private readonly string _log = Directory.CreateTempSubdirectory("trefoil-ts-").FullName;

    public void Dispose()
    {
        _rocks.Dispose();
        Directory.Delete(_log, recursive: true);
    }

    /// <summary>As a node has it: RocksDB, files, seals on their own thread, buffers lost as by a kill.</summary>
    [Fact]
    public async Task What_was_acknowledged_while_seals_ran_is_there_after_each_kill()
    {
        var ordered = _rocks.Open();
        var written = 0;
        for (var life = 0; life < 4; life++)
        {
            var store = Start(ordered);
            Assert.Equal(written, Count(store));
            using (var pump = new TimeSeriesPump(
                store, new(), () => SeriesWorld.At(1), () => long.MaxValue, failure => throw failure))
            {
                await pump.ChangeAsync(new StoreChange.CreateDatabase("db"));
                var clients = Enumerable.Range(0, 4).Select(client => WriteAsync(pump, client, written, 50)).ToArray();
                await Task.WhenAll(clients);
                written += 4 * 50 * 100;
                Assert.Equal(written, Count(store));
            }

            ordered = _rocks.Crash(ordered);
            store.Dispose();
        }

        using var last = Start(ordered);
        Assert.Equal(written, Count(last));
        Assert.InRange(Directory.GetFiles(_log, "*.wal", SearchOption.AllDirectories).Length, 1, 12);
    }

    [Fact]
    public async Task A_checkpoint_between_flushes_has_all_that_was_acknowledged_before_it_was_asked_for()
    {
        var (ordered, target) = (_rocks.Open(), Path.Combine(_log, "copy"));
        using var store = Start(ordered);
        using var checkpoint = new StoreCheckpoint((RocksStore)ordered, new(), TimeProvider.System);
        using var pump = new TimeSeriesPump(
            store, new(), () => SeriesWorld.At(1), () => long.MaxValue, failure => throw failure);
        await pump.ChangeAsync(new StoreChange.CreateDatabase("db"));
        await WriteAsync(pump, 0, 0, 3);
        var writing = WriteAsync(pump, 1, 0, 200);

        await pump.AfterFlushAsync(() => checkpoint.Take());
        await writing;

        using var incoming = new IncomingStore(target, "db/ts", "wal/ts");
        foreach (var file in Directory.GetFiles(_rocks.Path + ".checkpoint"))
        {
            incoming.Begin(Path.GetFileName(file));
            incoming.Append(await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken));
        }

        incoming.Prepare(new(), default);
        incoming.Adopt();
        var files = ((OrderedOpenResult.Opened)RocksStore.Open(Path.Combine(target, "db/ts"))).Store;
        var opened = TimeSeriesStore.Open(new FileDisk(target), "wal/ts", files, store.Options, new FakePointHost());
        using var copy = Assert.IsType<StoreOpenResult.Opened>(opened).Store;
        Assert.InRange(Count(copy), 300, Count(store));
        Assert.Equal(0, Count(copy) % 100);
    }

    [Fact]
    public async Task Writes_slow_down_before_they_stop_for_a_long_flush()
    {
        const int MoreThanAFlush = 20_000;
        using var ordered = new InterruptedStore();
        using var store = Start(ordered);
        using var pump = new TimeSeriesPump(
            store, new(), () => SeriesWorld.At(1), () => long.MaxValue, failure => throw failure);
        await pump.ChangeAsync(new StoreChange.CreateDatabase("db"));
        var (written, flushed) = (0, new TaskCompletionSource());
        ordered.BeforeFlush = flushed.Task.Wait;
        Task stopped;
        try
        {
            await WriteNextAsync(MoreThanAFlush);
            do
            {
                await WriteNextAsync(100);
            }
            while (!store.WantsSeal);

            Assert.False(store.IsFlushOverdue);
            await WriteNextAsync(MoreThanAFlush);
            Assert.True(store.IsFlushOverdue);
            stopped = WriteNextAsync(1);
        }
        finally
        {
            flushed.SetResult();
        }

        await stopped;
        Assert.Equal(written, Count(store));

        Task WriteNextAsync(int count) => pump.MergeAsync("db", "", Batch("m"u8, (written += count) - count, count), 1)
            .WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_full_queue_takes_nothing_and_a_closed_pump_says_so()
    {
        using var world = SeriesWorld.Open();
        var (held, entered) = (new ManualResetEventSlim(), new ManualResetEventSlim());
        var pump = new TimeSeriesPump(
            world.Store, new() { MaxWaitingBytes = 1 }, Clock, () => long.MaxValue, failure => throw failure);
        var first = pump.MergeAsync(SeriesWorld.Database, "", Batch("m"u8, 1, 1), 1);
        entered.Wait(TestContext.Current.CancellationToken);
        var second = pump.MergeAsync(SeriesWorld.Database, "", Batch("m"u8, 2, 1), 1);

        Assert.IsType<WriteResult.Full>(await pump.MergeAsync(SeriesWorld.Database, "", Batch("m"u8, 3, 1), 1));
        held.Set();
        Assert.Equal((1, 1), (((WriteResult.Stored)await first).Written, ((WriteResult.Stored)await second).Written));
        pump.Dispose();
        Assert.IsType<WriteResult.Closed>(await pump.MergeAsync(SeriesWorld.Database, "", Batch("m"u8, 4, 1), 1));
        Assert.Equal(": 1=1 2=1", world.Read("m", "f"));

        HybridTime Clock()
        {
            entered.Set();
            held.Wait();
            return SeriesWorld.At(1);
        }
    }

    [Theory]
    [InlineData(5000, 1_000_000)]
    [InlineData(1_000_000, 5000)]
    public async Task A_fast_import_of_ended_series_waits_for_the_cold_index_and_meets_no_limit(
        int maxSeries, int maxValues)
    {
        const long dayMs = 86_400_000;
        using var world = new SeriesWorld();
        world.Options = new() { MaxSeriesPerDatabase = maxSeries, MaxValuesPerTag = maxValues };
        world.Start();
        using var pump = new TimeSeriesPump(
            world.Store, new(), () => SeriesWorld.At(30 * dayMs), () => long.MaxValue, failure => throw failure);
        await pump.ChangeAsync(new StoreChange.CreateDatabase("db"));

        foreach (var day in Enumerable.Range(0, 20))
        {
            Assert.Equal(0, await RefusedAsync(day, 1000));
        }

        Assert.Equal(20_000, world.Store.SeriesCount);
        Assert.Equal(3000, await RefusedAsync(20, 6000)); // The series of the last two days still count.

        async Task<int> RefusedAsync(int day, int series)
        {
            var batch = world.Batch([.. Enumerable.Range(0, series).Select(n => $"m,pod={day}-{n} v=1 {day * dayMs}000000")]);
            var refusals = (await pump.AdmitAsync("db", "", [batch]))![0].Count;
            return refusals > 0 ? refusals : Assert.IsType<WriteResult.Stored>(await pump.MergeAsync("db", "", batch, 1)).Refused;
        }
    }

    private static async Task WriteAsync(TimeSeriesPump pump, int client, long start, int batches)
    {
        for (var i = 0; i < batches; i++)
        {
            var result = await pump.MergeAsync("db", "", Batch(Encoding.UTF8.GetBytes($"m{client}"), start + (i * 100), 100), 1);
            Assert.Equal(100, Assert.IsType<WriteResult.Stored>(result).Written);
        }
    }

    private static PointBatch Batch(ReadOnlySpan<byte> measurement, long time, int count)
    {
        var batch = new PointBatch();
        for (var i = 0; i < count; i++)
        {
            if (!batch.Begin(measurement))
            {
                batch.Series.Begin(measurement);
                Assert.Equal(SeriesKeyProblem.None, batch.Series.Complete());
            }

            batch.Float("f"u8, 1);
            batch.End(time + i);
        }

        return batch;
    }

    private static long Count(TimeSeriesStore store)
    {
        using var reader = store.Read();
        var count = 0L;
        foreach (var measurement in reader.Find("db")?.Default is { } policy ? reader.Measurements(policy) : [])
        {
            using var cursor = reader.Open(Assert.Single(reader.Select(measurement)), measurement.Find("f")!.Value, long.MinValue, long.MaxValue);
            while (cursor.MoveNext())
            {
                count += cursor.Count;
            }
        }

        return count;
    }

    private TimeSeriesStore Start(IOrderedStore ordered)
    {
        var options = new TimeSeriesOptions { SegmentBytes = 100_000, SealBytes = 200_000 };
        return Assert.IsType<StoreOpenResult.Opened>(TimeSeriesStore.Open(
            new FileDisk(_log), SeriesWorld.LogDirectory, ordered, options, new FakePointHost())).Store;
    }
}
