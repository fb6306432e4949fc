using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>What a catalog counts is what it takes of the heap.</summary>
public sealed class CatalogCostTests
{
    private const int FewItems = 2000;
    private const int Count = 8000;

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
        // The first pages and the schema's tree of digests take less than 1 MiB in any store, and are not counted.
        var (some, all) = (Measure(Shapes[shape], FewItems), Measure(Shapes[shape], FewItems + Count));
        var (counted, used) = (all.Counted - some.Counted, all.Used - some.Used);

        Assert.InRange(all.Reserved, all.Counted * 0.95, all.Counted * 1.05);
        Assert.True(
            counted >= used && counted <= used * 1.6,
            $"{counted / Count} bytes each are counted, and {used / Count} used");
    }

    [Fact]
    public void The_flush_after_a_drop_gives_the_memory_back()
    {
        using var world = Started();
        var empty = world.Store.Memory.Used;
        Fill(world, Shapes["series with a tag value each"], Count);
        world.Seal();
        var pages = PagesOf(world);

        world.Change(new StoreChange.DropMeasurement(SeriesWorld.Database, "m"));
        Assert.True(world.Store.WantsUpkeep());
        world.Cool();
        GC.Collect();

        Assert.InRange(world.Store.Memory.Used - empty, 0, 1000); // The deletion is remembered.
        Assert.False(pages.IsAlive);
    }

    [Fact]
    public void Dropped_measurements_free_their_pages()
    {
        var policy = new Policy(1, new Database("d"), new RetentionPolicy("p"), long.MinValue);
        var all = Enumerable.Range(0, (2 * MeasurementPage.Slots) + 1).Select(n => policy.Take(Name(n))).ToList();

        all.SkipLast(1).ToList().ForEach(policy.Remove);

        Assert.Equal(CatalogCost.OfMeasurement(all[^1].Name.Length), policy.Bytes);
        Assert.Equal([all[^1]], policy.Measurements);
        Assert.Null(policy.Find(Name(0)));
        Assert.Equal(policy.Take(Name(0)), policy.Find(Name(0)));

        static byte[] Name(int number) => Encoding.UTF8.GetBytes($"m{number}");
    }

    /// <summary>These are a tenth of the objects of a million.</summary>
    [Theory]
    [InlineData("m,a={0},b={1} v=1 1", 1000)]
    [InlineData("m{0}x{1} v=1 1", 2000)] // a series, a measurement and a field each
    [InlineData("m{0} f{1}=1 1", 1000)]
    public void A_hundred_thousand_add_few_objects(string pattern, int most)
    {
        using var world = Started();
        var before = ObjectsOf(world.Store.Memory).Count;

        Fill(world, n => string.Format(null, pattern, n / 300, n % 300), 100_000);
        world.Seal();

        Assert.InRange(ObjectsOf(world.Store.Memory).Count - before, 100, most);
        Assert.Empty(ObjectsOf(world.Store).OfType<RowShape>());
    }

    /// <summary>
    /// The heap of the whole process is no measure, since a collection also frees what other tests left.
    /// </summary>
    private static IReadOnlyCollection<object> ObjectsOf(object root) =>
        HeapWalk.From(root, found => found is not (IOrderedReader or Delegate));

    private static SeriesWorld Started()
    {
        var world = new SeriesWorld { Options = new() { Placement = OneNode.Placement } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        return world;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference PagesOf(SeriesWorld world)
    {
        using var reader = world.Store.Read();
        return new(reader.AllSeries().First().Place.Pages);
    }

    private static (long Reserved, long Counted, long Used) Measure(Func<int, string> point, int count)
    {
        using var world = Started();
        var (reserved, before) = (Fill(world, point, count), world.Store.Memory.Used);
        world.Restart(cleanly: true);
        Assert.Equal(before, world.Store.Memory.Used);
        return (reserved, before, HeapWalk.BytesOf(ObjectsOf(world.Store)));
    }

    /// <summary>Writes as a coordinator does, and returns what it would have reserved.</summary>
    private static long Fill(SeriesWorld world, Func<int, string> point, int count)
    {
        var batch = world.Batch([.. Enumerable.Range(0, count).Select(point)]);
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
