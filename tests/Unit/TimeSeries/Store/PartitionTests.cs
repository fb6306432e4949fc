using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>What expiry and the migration do to the tables of a real RocksDB.</summary>
public sealed class PartitionTests : IDisposable
{
    private const long DayMs = 86_400_000, Day = DayMs * 1_000_000;
    private const int FirstDay = 20_000, Days = 32, RowsPerDay = 8192;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("trefoil-test-");
    private readonly RocksStore _rocks;
    private readonly TimeSeriesStore _store;
    private readonly GarbageRanges _garbage;
    private readonly FakePointHost _host = new() { MayMigrate = false };

    public PartitionTests()
    {
        var opened = RocksStore.Open(_folder.FullName, new() { TablePrefixBytes = Partition.SlotSize });
        _rocks = (RocksStore)((OrderedOpenResult.Opened)opened).Store;
        var options = new TimeSeriesOptions { SealBatchBytes = 1 };
        _store = ((StoreOpenResult.Opened)TimeSeriesStore.Open(new MemoryDisk(), "wal", _rocks, options, _host)).Store;
        _garbage = new(_rocks);
        _store.Removed = garbage => _garbage.Add(garbage);
        _store.Stage(new StoreChange.CreateDatabase("db"), default);
        _store.Stage(new StoreChange.AlterPolicy("db", "autogen", Days * Day, Day, null, false), default);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void Expiry_frees_old_points_and_rewrites_no_newer_ones()
    {
        _host.MayMigrate = true;
        Fill();
        var (tables, bytes) = (_rocks.LiveTables(), _rocks.LiveBytes);

        _store.Expire(SeriesWorld.At((FirstDay + Days + 3) * DayMs));
        Flush();
        Compact();

        var written = _rocks.LiveTables().Except(tables).Sum(name => _folder.GetFiles(name)[0].Length);
        Assert.InRange(written, 0, bytes / 20);
        Assert.InRange(_rocks.LiveBytes, bytes * 0.85, bytes * 0.95);
        Assert.Equal((Days - 3) * RowsPerDay, Count());
    }

    [Fact]
    public void Expiry_in_small_steps_asks_to_rewrite_no_more_than_it_frees()
    {
        _host.MayMigrate = true;
        Fill();
        var (bytes, written) = (_rocks.LiveBytes, 0L);

        for (var hours = 3; hours <= 4 * 24; hours += 3)
        {
            _store.Expire(SeriesWorld.At(((FirstDay + Days) * DayMs) + (hours * DayMs / 24)));
            Flush();
            foreach (var range in _garbage.TakeDue())
            {
                _rocks.Compact(range.From, range.To);
                written += _rocks.ApproximateBytes(range.From, range.To);
            }
        }

        Assert.InRange(_rocks.LiveBytes, bytes * 0.85, bytes * 0.92);
        Assert.InRange(written, 0, bytes - _rocks.LiveBytes);
    }

    [Fact]
    public void Expiry_rewrites_no_other_partition_after_RocksDB_has_merged_the_tables_of_level_0()
    {
        _host.MayMigrate = true;
        Fill();
        var (bytes, nowMs) = (_rocks.LiveBytes, (FirstDay + Days) * DayMs);
        var tables = _rocks.LiveTables();

        for (var hours = 1; hours <= 2 * 24; hours++)
        {
            _store.Expire(SeriesWorld.At(nowMs + (hours * DayMs / 24)));
            Flush();
            Compact();
        }

        var kept = _rocks.LiveTables().Intersect(tables).Sum(name => _folder.GetFiles(name)[0].Length);
        Assert.InRange(_rocks.LiveBytes, bytes * 0.9, bytes * 0.97);
        Assert.InRange(kept, bytes * 0.85, bytes);
    }

    [Fact]
    public void The_migration_waits_for_its_compactions_and_so_needs_little_space()
    {
        Fill();
        var bytes = _rocks.LiveBytes;
        _host.MayMigrate = true;
        while (_store.WantsUpkeep())
        {
            Flush();
            _host.IsReclaiming = true;
            while (_store.WantsUpkeep())
            {
                Flush();
            }

            Assert.InRange(_rocks.LiveBytes, 0, bytes * 1.4);
            Assert.Equal(Days * RowsPerDay, Count());
            Compact();
            _host.IsReclaiming = false;
        }

        var catalog = new ByteWriter();
        _rocks.TryGet("A"u8, catalog);
        Assert.Equal((true, 4), (BlockLayout.Load(_rocks).IsMigrated, catalog.Written[0]));
        Assert.InRange(_rocks.LiveBytes, 0, bytes * 1.1);
    }

    [Theory]
    [InlineData(PointBatch.EarliestNs, 0, 52)]
    [InlineData(-1, 30 * Day, 47)]
    [InlineData(PointBatch.LatestNs, RetentionPolicy.HourNs, 44)]
    public void A_partition_is_found_again_by_its_keys(long timeNs, long retentionNs, int bits)
    {
        var partition = Partition.Around(policy: 7, timeNs, retentionNs, []);

        Assert.Equal((bits, partition), (partition.Bits, Partition.Of(partition.Keys().From)));
        Assert.InRange(timeNs, partition.FirstNs, partition.LastNs);
    }

    private void Fill()
    {
        using var world = new SeriesWorld();
        var random = new Prng(1);
        var times = Enumerable.Range(0, Days * RowsPerDay).Select(row => (FirstDay * Day) + (row * (Day / RowsPerDay)));
        foreach (var some in times.Chunk(Days * RowsPerDay / 2))
        {
            _store.Stage("db", "", world.Batch([.. some.Select(time => $"m v={random.Next()}u {time}")]), default);
            Flush();
        }

        _rocks.Compact();
    }

    private void Flush()
    {
        _store.Commit();
        var task = _store.BeginUpkeep(default);
        task.Run();
        _store.EndSeal(task, default);
    }

    /// <summary>Includes what RocksDB then compacts by itself.</summary>
    private void Compact()
    {
        _garbage.TakeDue().ForEach(range => _rocks.Compact(range.From, range.To));
        Assert.True(SpinWait.SpinUntil(IsQuiet, TimeSpan.FromMinutes(1)), "RocksDB is still compacting");

        bool IsQuiet() =>
            _rocks.Property("rocksdb.compaction-pending") + _rocks.Property("rocksdb.num-running-compactions") == 0;
    }

    private int Count()
    {
        using var reader = _store.Read();
        return reader.Rows().Read(reader.AllSeries().Single(), long.MinValue, long.MaxValue).Sum(rows => rows.End - rows.Start);
    }
}
