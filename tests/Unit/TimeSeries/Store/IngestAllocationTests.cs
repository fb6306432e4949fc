using Trefoil.Sharding;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>What the writer allocates becomes garbage collections, which pause the keys too.</summary>
public sealed class IngestAllocationTests
{
    private const int Series = 65_536;

    [Fact]
    public void A_new_series_allocates_little_more_than_it_keeps_and_a_further_point_almost_nothing()
    {
        using var world = new SeriesWorld { Options = new() { Placement = new(new ShardingStrategy.BySeries(), 1) } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));

        var (first, second) = (BytesEach(time: 1), BytesEach(time: 2));

        Assert.Equal(Series, world.Store.SeriesCount);
        Assert.InRange(first, 100, 400);
        Assert.InRange(second, 0, 1);

        double BytesEach(int time) => Enumerable.Range(0, Series).Chunk(4096).Sum(numbers =>
        {
            var batch = world.Batch([.. numbers.Select(n => $"m{n % 4},a={n / 256},b={n % 256} v=1 {time}")]);
            var before = GC.GetAllocatedBytesForCurrentThread();
            world.Store.Merge(SeriesWorld.Database, "", batch, SeriesWorld.At(1 + time).Packed);
            var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            world.Store.Commit();
            return bytes / (double)Series;
        });
    }
}
