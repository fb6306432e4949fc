using System.Runtime.InteropServices;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Storage.Ordered;

public sealed class IdleCompactionTests : IDisposable
{
    private const int TableBytes = 1 << 20, ValueBytes = 1 << 10;

    private readonly RocksDirectory _directory = new();
    private readonly FakeClock _clock = new();
    private readonly RocksStore _store;
    private readonly IdleCompaction _compaction;
    private int _written;

    public IdleCompactionTests()
    {
        _store = (RocksStore)_directory.Open(new() { CompressesLevel0 = true });
        _compaction = new(_store, TableBytes, _clock);
    }

    public void Dispose()
    {
        _store.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void Each_pause_in_the_writes_is_reported_once()
    {
        for (var turn = 0; turn < 2; turn++)
        {
            Write(1);
            _clock.Advance(TimeSpan.FromMinutes(1));
            Assert.False(_compaction.HasPaused());
            _clock.Advance(TimeSpan.FromSeconds(2));
            Assert.Equal((true, false), (_compaction.HasPaused(), _compaction.HasPaused()));
        }
    }

    [Fact]
    public void New_data_becomes_small_compressed_tables_of_one_level()
    {
        Write(4000);
        _store.Flush();
        Write(4000);

        _compaction.Run();

        Assert.All(_store.Tables(), table => Assert.Equal(RocksOptions.LastLevel, table.Level));
        Assert.All(_store.Tables(), table => Assert.InRange(table.Bytes, 1, TableBytes * 1.1));
        Assert.InRange(_store.LiveBytes, 8000 * ValueBytes * 0.5, 8000 * ValueBytes * 0.6);
        Assert.All(Enumerable.Range(0, _written), n => Assert.True(_store.Contains(BitConverter.GetBytes(n))));
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(80_000, 5000)]
    public void Little_new_data_is_left_alone(int old, int added)
    {
        Write(old);
        _store.Flush();
        _store.Compact();
        var before = _store.LiveTables();
        Write(added);

        _compaction.Run();

        Assert.Equal(before, _store.LiveTables());
    }

    /// <summary>Half of each value is random.</summary>
    private void Write(int count)
    {
        var (batch, random, value) = (new OrderedBatch(), new Prng((ulong)_written), new long[ValueBytes / 8]);
        for (var end = _written + count; _written < end; _written++)
        {
            for (var word = 0; word < value.Length / 2; word++)
            {
                value[word] = (long)random.Next();
            }

            batch.Put(BitConverter.GetBytes(_written), MemoryMarshal.AsBytes(value.AsSpan()));
        }

        _store.Write(batch);
    }
}
