using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

public sealed class UnsealedSeriesTests
{
    /// <summary>In RocksDB, each such search would step over all that a seal has written since the snapshot.</summary>
    [Fact]
    public void A_reader_does_not_search_its_snapshot_for_series_that_are_being_sealed()
    {
        using var world = new SeriesWorld();
        var ordered = new UnreadableSnapshots(world.Ordered);
        using var store = ((StoreOpenResult.Opened)TimeSeriesStore.Open(
            new MemoryDisk(), "wal", ordered, new(), new FakePointHost())).Store;
        store.Stage(new StoreChange.CreateDatabase(SeriesWorld.Database), default);
        store.Stage(SeriesWorld.Database, "", world.Batch("m,h=b v=1 1", "m,h=a v=2 2"), default);
        store.Commit();
        store.BeginSeal();

        using var reader = store.Read();

        Assert.Equal("h=a: 2=2\nh=b: 1=1", SeriesWorld.Read(reader, "m", "v", from: 0));
    }

    private sealed class UnreadableSnapshots(IOrderedStore inner) : OrderedSnapshot, IOrderedStore
    {
        private bool _isSnapshot;

        public ulong AppliedLsn => inner.AppliedLsn;

        public ulong FlushedLsn => inner.FlushedLsn;

        private IOrderedStore Readable => _isSnapshot ? throw new InvalidOperationException("The snapshot was read.") : inner;

        public override bool TryGet(ReadOnlySpan<byte> key, ByteWriter value) => Readable.TryGet(key, value);

        public override bool Contains(ReadOnlySpan<byte> key) => Readable.Contains(key);

        public override OrderedCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
            Readable.Scan(from, to, reverse);

        public void Write(OrderedBatch batch) => inner.Write(batch);

        public OrderedSnapshot Snapshot() => new UnreadableSnapshots(inner) { _isSnapshot = true };

        public void Flush() => inner.Flush();

        public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => inner.ApproximateBytes(from, to);

        protected override void Dispose(bool disposing)
        {
        }
    }
}
