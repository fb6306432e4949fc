using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A seal needs memory for what came, not for all that it touches: otherwise it fails, and fails again after each restart.</summary>
public class SealSizeTests
{
    [Fact]
    public void Deleted_points_leave_the_WAL_even_if_a_write_comes_during_their_flush()
    {
        using var world = new SeriesWorld { Options = new() };
        world.Start();
        world.Store.Removed = _ => { };
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        world.Write($"m v={new string('x', 50_000)} 1");
        world.Change(new StoreChange.DropMeasurement(SeriesWorld.Database, "m"));

        world.BeginSeal();
        world.Write("n v=1 1");
        world.RunSeal();

        var segments = world.Disk.List(SeriesWorld.LogDirectory).Select(name => $"{SeriesWorld.LogDirectory}/{name}");
        Assert.DoesNotContain(segments, path => world.Disk.ReadAll(path).AsSpan().IndexOf("xxxxxxxx"u8) >= 0);
    }

    [Theory]
    [InlineData(1000, false)]
    [InlineData(10, true)]
    public void A_short_pause_flushes_only_series_with_many_rows(int series, bool flushes)
    {
        using var world = new SeriesWorld { Options = new() { SealBytes = 256 << 10 } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));

        world.Write([.. Enumerable.Range(0, 1000).Select(point => $"m,s={point % series} v=1 {point}")]);

        Assert.Equal((true, flushes), (world.Store.WantsSealWhenIdle, world.Store.WantsFlushSoon));
    }

    [Fact]
    public void Long_texts_make_small_groups_however_many_seals_they_come_in()
    {
        using var world = SeriesWorld.Open();
        for (var seal = 0; seal < 40; seal++)
        {
            world.Write([.. Enumerable.Range(8 * seal, 8).Select(time => $"m s={time}{new string('x', 100_000)} {time}")]);
            world.Seal();
        }

        Assert.InRange(Longest(world), 100_000, 5 << 20);
        Late(world, 3, 155);
        Assert.InRange(Longest(world), 100_000, 5 << 20);
        Assert.Equal(320, world.Read("m", "s").Split(' ').Length - 1);
    }

    [Fact]
    public void Late_points_in_a_long_history_are_sealed_in_several_batches()
    {
        using var world = SeriesWorld.Open();
        for (var start = 0; start < 60_000; start += 10_000)
        {
            world.Write([.. Enumerable.Range(start, 10_000).Select(time => $"m f={time * 7919L % 100_003} {time}")]);
            world.Seal();
        }

        Assert.InRange(Batches(world, () => Late(world, [.. Enumerable.Range(0, 60).Select(group => group * 1000)])), 10, 100);
        Assert.InRange(Batches(world, () => Drop(world)), 2, 100);
        Assert.Equal("", world.Read("m", "f"));
    }

    private static void Late(SeriesWorld world, params int[] times)
    {
        world.Write([.. times.Select(time => $"m late=1 {time}")]);
        world.Seal();
        world.Write([.. times.Select(time => $"m late=2 {time}")]);
        world.Seal();
    }

    private static void Drop(SeriesWorld world)
    {
        world.Change(new StoreChange.DropSeries(SeriesWorld.Database, SeriesSelector.All));
        world.Seal();
    }

    /// <summary>Of the values in the ordered store, in bytes.</summary>
    private static int Longest(SeriesWorld world)
    {
        var longest = 0;
        using var cursor = world.Ordered.Scan([], []);
        while (cursor.MoveNext())
        {
            longest = Math.Max(longest, cursor.Value.Length);
        }

        return longest;
    }

    private static int Batches(SeriesWorld world, Action action)
    {
        var batches = 0;
        world.Ordered.FlushesByItself = () => ++batches < 0;
        action();
        world.Ordered.FlushesByItself = null;
        return batches;
    }
}
