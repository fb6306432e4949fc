using Trefoil.Storage.Ordered;
using Xunit;

namespace Trefoil.Unit.Storage.Ordered;

public sealed class WriteThrottleTests
{
    private const int MiB = 1 << 20;

    [Theory]
    [InlineData(1024)]
    [InlineData(4 * MiB)]
    public void The_rate_follows_the_tables_and_returns_at_once(int batchBytes)
    {
        var (tables, waited) = (0, TimeSpan.Zero);
        var throttle = new WriteThrottle(() => tables, wait => waited += wait);

        foreach (var (count, seconds) in new[] { (20, 0), (21, 1), (36, 16), (63, 43), (21, 1), (8, 0) })
        {
            (tables, waited) = (count, TimeSpan.Zero);
            for (var written = 0; written < 64 * MiB; written += batchBytes)
            {
                throttle.Admit(batchBytes);
            }

            Assert.Equal(seconds, waited.TotalSeconds, precision: 2);
        }
    }

    [Fact]
    public void A_store_counts_its_tables_and_has_RocksDB_throttle_later()
    {
        using var directory = new RocksDirectory();
        using var store = (RocksStore)directory.Open(new());
        for (var flushes = 1; flushes <= 3; flushes++)
        {
            var batch = new OrderedBatch();
            batch.Put([1], [2]);
            store.Write(batch);
            store.Flush();

            Assert.Equal(flushes, store.TablesInLevel0);
        }

        var options = File.ReadAllLines(Directory.GetFiles(store.Location, "OPTIONS-*").Max()!);
        Assert.Contains("  level0_slowdown_writes_trigger=64", options);
    }
}
