using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>What a catalog counts is what it takes of the heap.</summary>
[Collection(nameof(Exclusive))]
public sealed class CatalogCostTests
{
    private const int Count = 6000;

    private static readonly Dictionary<string, Func<int, string>> Shapes = new()
    {
        ["series with shared tag values"] = n => $"m,a={n % 100},b={n / 100} v=1 1",
        ["series with a tag value each"] = n => $"m,pod=pod-{n} v=1 1",
        ["series with twenty tags"] = n =>
            $"m,{string.Join(',', Enumerable.Range(10, 20).Select(tag => $"t{tag}={(n >> (tag - 10)) & 1}"))} v=1 1",
        ["series with a tag key each"] = n => $"m,k{n}=x v=1 1",
        ["series with long tag values"] = n => $"m,path={n}{new string('x', 500)} v=1 1",
        ["measurements"] = n => $"m{n} v=1 1",
        ["measurements with tags"] = n => $"metric_number_{n},instance=a,job=b value=1 1",
        ["fields"] = n => $"m{n / 100} f{n}=1 1",
    };

    public static TheoryData<string> Names => [.. Shapes.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_count_of_a_reopened_store_is_close_to_its_heap(string shape)
    {
        using var world = new SeriesWorld { Options = new() { Placement = OneNode.Placement } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        var (expected, before) = (Fill(world, Shapes[shape]), world.Store.Memory.Used);
        world.Restart(cleanly: true);
        var counted = world.Store.Memory.Used;
        var full = GC.GetTotalMemory(forceFullCollection: true);
        world.Store.Dispose();
        world.Forget();
        var used = full - GC.GetTotalMemory(forceFullCollection: true);

        Assert.Equal(before, counted);
        Assert.InRange(expected, counted * 0.95, counted * 1.05);
        Assert.True(
            counted >= used && counted <= used * 1.6,
            $"{counted / Count} bytes each are counted, and {used / Count} used");
    }

    [Fact]
    public void Dropping_gives_everything_back()
    {
        using var world = new SeriesWorld { Options = new() { Placement = OneNode.Placement } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        var empty = world.Store.Memory.Used;
        Fill(world, Shapes["series with a tag value each"]);

        world.Change(new StoreChange.DropMeasurement(SeriesWorld.Database, "m"));

        Assert.InRange(world.Store.Memory.Used - empty, 0, 1000); // The deletion is remembered.
    }

    /// <summary>Writes as a coordinator does, and returns what it would have reserved.</summary>
    private static long Fill(SeriesWorld world, Func<int, string> point)
    {
        var batch = world.Batch([.. Enumerable.Range(0, Count).Select(point)]);
        var types = new NewFields(world.Store.Find(SeriesWorld.Database, "", out _)!);
        world.Change(new StoreChange.KeepFields(SeriesWorld.Database, "autogen", types.Find(batch)));
        using var reserved = world.Store.Memory.Reserve();
        var free = world.Store.Memory.Free;
        Assert.Empty(world.Store.Admit(SeriesWorld.Database, "", [batch], reserved)[0]);
        var seriesBytes = free - world.Store.Memory.Free;
        Assert.InRange(seriesBytes, 1, types.MostSeriesBytes);
        world.Store.Merge(SeriesWorld.Database, "", batch, version: 1);
        world.Store.Commit();
        return types.FieldBytes + seriesBytes;
    }
}
