using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.Unit.Storage.Ordered;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Blocks;

public sealed class CursorPoolTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Short_and_long_series_read_as_from_the_store_in_any_order(ulong seed)
    {
        var random = new Prng(seed);
        int[] lengths = [0, 0, 1, 1, 2, 3, 5, 24, 25, 40];
        using var store = Filled(60, _ => lengths[random.Below(lengths.Length)]);
        using var snapshot = store.Snapshot();
        using var pool = new CursorPool(snapshot, new([], []));
        for (var (turn, series) = (0, 0); turn < 2000; turn++)
        {
            series = (series + (random.Chance(0.9) ? random.Below(3) : random.Below(60))) % 62;
            var (key, descending) = (Key(series, random.Below(2), random.Below(12) - 1), random.Chance(0.5));
            var (expected, found) = (new ByteWriter(), new ByteWriter());
            Assert.Equal(snapshot.TryGet(key, expected), pool.TryGet(1, key, found));
            Assert.Equal(expected.ToArray(), found.ToArray());

            using var plain = snapshot.Scan([BlockKeys.Table], [BlockKeys.Table + 1], descending);
            var cursor = pool.Rent(descending);
            plain.Seek(key);
            var timeNs = BlockKeys.TimeOf(key);
            cursor.Seek(new(series, 1), key[6], descending ? long.MinValue : timeNs, descending ? timeNs - 1 : long.MaxValue);
            _ = random.Chance(0.1) && pool.TryGet(1, Key(series + 1, 0, 0), found);
            while (plain.MoveNext() && BlockKeys.IsOfColumn(plain.Key, key))
            {
                Assert.True(cursor.MoveNext());
                Assert.Equal(plain.Key, cursor.Key);
                Assert.Equal(plain.Value, cursor.Value);
            }

            Assert.False(cursor.MoveNext());
            pool.Return(cursor);
        }
    }

    [Theory]
    [InlineData(2, 0, 1)]
    [InlineData(25, 1000, 11)]
    public void Short_series_in_order_need_no_lookups_and_long_ones_are_seldom_tried(int groups, int gets, int seeks)
    {
        using var store = Filled(1000, _ => groups);
        using var counted = new CountedSnapshot(store.Snapshot());
        using var pool = new CursorPool(counted, new([], []));
        Assert.All(Enumerable.Range(0, 1000), series => Assert.True(pool.TryGet(1, Key(series, 1, 1), new())));
        Assert.Equal(gets, counted.Gets);
        Assert.InRange(counted.Seeks, 1, seeks);
    }

    [Fact]
    public void A_cursor_that_a_failed_read_never_returns_does_not_keep_the_store_locked()
    {
        using var directory = new RocksDirectory();
        var (store, batch) = (directory.Open(), new OrderedBatch());
        for (var time = 0; time < 100; time++)
        {
            batch.Put(Key(1, 0, time), [1]);
        }

        store.Write(batch);
        var pool = new CursorPool(store.Snapshot(), new([], []));
        var cursor = pool.Rent(descending: false);
        cursor.Seek(new(1, 1), 0, 0, 100);
        Assert.True(cursor.MoveNext());

        pool.Dispose();
        store.Dispose();

        using var reopened = directory.Open();
        Assert.True(reopened.Contains(Key(1, 0, 0)));
        GC.KeepAlive(cursor);
    }

    private static MemoryOrderedStore Filled(int count, Func<int, int> groups)
    {
        var (store, batch) = (new MemoryOrderedStore(), new OrderedBatch());
        for (var series = 0; series < count; series++)
        {
            for (var block = (2 * groups(series)) - 1; block >= 0; block--)
            {
                batch.Put(Key(series, block % 2, block / 2), [(byte)series, (byte)block]);
            }
        }

        store.Write(batch);
        return store;
    }

    private static byte[] Key(int series, int column, long time)
    {
        var key = new byte[BlockKeys.Size];
        BlockKeys.Write(key, series, column, time);
        return key;
    }
}
