using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Sync;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A start reads only the windows whose sums are not stored. Versions are ruined here so that a read
/// shows.</summary>
public sealed class StoredSumsTests : IDisposable
{
    private const long Window = 1L << TimeSeriesStore.WindowBits;

    private readonly SeriesWorld _world = StoreSession.Open(new(new ShardingStrategy.BySeries(), 1), SeriesWorld.Small);

    public StoredSumsTests()
    {
        _world.Merge(1 << 16, [.. Enumerable.Range(-300, 600).Select(window => $"old v=1 {window * Window}")]);
        _world.Seal();
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void After_a_clean_stop_no_point_is_read()
    {
        var before = _world.Digest(0);
        _world.Restart(cleanly: true);
        RuinOldSeries();

        Assert.Equal(before, _world.Digest(0));
    }

    [Fact]
    public void After_a_crash_only_the_windows_that_changed_are_read()
    {
        _world.Digest(0);
        _world.Merge(2 << 16, $"new v=1 {1000 * Window}");
        _world.Seal();
        _world.Merge(3 << 16, $"new v=1 {2000 * Window}");
        var before = _world.Digest(0);
        _world.Crash(new Prng(1), default(CrashMode));
        _world.Start();
        RuinOldSeries();

        Assert.Equal(602, before.Count);
        Assert.Equal(before, _world.Digest(0));
    }

    [Fact]
    public void A_deletion_in_the_WAL_outdates_the_stored_sums_of_its_windows()
    {
        _world.Digest(0);
        _world.Restart(cleanly: true);
        _world.Store.Stage(SeriesWorld.ChangeOf(new Operation.Delete("old", 0, 9 * Window)), SeriesWorld.At(5));
        _world.Store.Commit();
        _world.Restart();

        Assert.Equal(590, _world.Digest(0).Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void Writing_overwriting_and_dropping_a_series_reads_no_other(int others)
    {
        Enumerable.Range(0, others).ToList().ForEach(other => _world.Merge(1 << 16, $"other,n={other} v=1 0"));
        var before = _world.Digest(0);
        var timeNs = others > 0 ? 0 : 1000 * Window; // Where most series go, their own windows are summed anew.
        RuinOldSeries();

        _world.Merge(2 << 16, $"new v=1 {timeNs}");
        _world.Seal();
        var first = _world.Digest(0);
        Assert.Equal(before, _world.Digest(0, through: 1 << 16));
        _world.Merge(3 << 16, $"new v=2 {timeNs}");
        Assert.NotEqual(first, _world.Digest(0));
        _world.Store.Stage(SeriesWorld.ChangeOf(new Operation.Drop("new")), SeriesWorld.At(5));
        _world.Store.Commit();

        Assert.Equal(before, _world.Digest(0));
        _world.Seal();
        Assert.Equal(before, _world.Digest(0));
    }

    private void RuinOldSeries()
    {
        var (batch, key) = (new OrderedBatch(), new byte[BlockKeys.Size]);
        BlockKeys.WriteVersions(key, series: 1, -300 * Window);
        key = BlockLayout.Load(_world.Ordered).Find(policy: 1, key)!.Value.KeyOf(key);
        Assert.True(_world.Ordered.Contains(key));
        batch.Put(key, "ruined"u8);
        _world.Ordered.Write(batch);
    }
}
