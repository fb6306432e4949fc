using Trefoil.Primitives;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Cluster;

public sealed class MergedVersionTests
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(20);

    /// <summary>A clock gives consecutive readings while it is ahead of the wall clock, as after a restart.</summary>
    [Fact]
    public async Task A_write_in_the_tick_after_a_deletion_wins_over_a_merged_point()
    {
        using var world = SeriesWorld.Open(OneNode.Placement);
        var deletedAt = SeriesWorld.At(1000);
        var last = deletedAt.Packed;
        using var service = new TimeSeriesService(
            world.Store, new FakePointHost(), () => deletedAt, new FakeClock(), new QueryLimits(),
            failure => throw failure, OneNode.Links(TimeProvider.System));
        var coordinator = OneNode.Coordinator(service, () => HybridTime.Unpack(++last, deletedAt.Node));
        await service.ChangeAsync(new StoreChange.Delete(SeriesWorld.Database, SeriesSelector.All, 0, 9));

        await coordinator.Write(SeriesWorld.Database, "", world.Batch("m v=1 1"), null, Within).Done;
        var merged = world.Batch("m v=5 1", "m v=5 2");
        merged.IsRestored = true;
        await coordinator.Restore(SeriesWorld.Database, "", merged, default, deletedAt.Packed + 1, Within).Done;

        Assert.Equal(": 1=1 2=5", world.Read("m", "v"));
    }
}
