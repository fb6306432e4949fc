using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Unit.TimeSeries.Blocks;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A store gets points again that it has flushed, as a standby does after a refill in its source.</summary>
public sealed class RepeatedPointsTests
{
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 1);

    [Fact]
    public void A_group_is_read_once_and_not_for_each_of_its_rows()
    {
        const int Series = 20, Rows = 200;
        var ordered = new InterruptedStore();
        using var world = OpenWithDefaults(ordered);
        WriteAll();
        world.Seal();
        var before = Show(world);
        List<CountedSnapshot> snapshots = [];
        ordered.Wrap = Count;

        WriteAll();

        Assert.InRange(snapshots.Sum(snapshot => snapshot.Gets + snapshot.Seeks), 1, 5 * Series);
        Assert.Equal(before, Show(world));

        CountedSnapshot Count(OrderedSnapshot snapshot)
        {
            snapshots.Add(new(snapshot));
            return snapshots[^1];
        }

        void WriteAll()
        {
            foreach (var row in Enumerable.Range(1, Rows))
            {
                var points = Enumerable.Range(0, Series).Select(series => $"m,s={series} v={row} {row}");
                world.Merge((ulong)row << 16, [.. points]);
            }
        }
    }

    [Fact]
    public void The_highest_version_wins_when_the_groups_do_not_fit_into_the_cache()
    {
        const int Series = 5000, Rows = 3;
        using SeriesWorld expected = OpenWithDefaults(), repeated = OpenWithDefaults();
        WriteAll(expected, ms: 20, value: 1);
        WriteAll(repeated, ms: 20, value: 1);
        repeated.Seal();

        WriteAll(repeated, ms: 10, value: 2);
        Assert.Equal(Show(expected), Show(repeated));

        WriteAll(expected, ms: 30, value: 3);
        WriteAll(repeated, ms: 30, value: 3);
        Assert.Equal(Show(expected), Show(repeated));

        // With its text, a group counts for more than 3 KiB, and the cache has 8 MiB.
        static void WriteAll(SeriesWorld world, ulong ms, int value)
        {
            foreach (var row in Enumerable.Range(1, Rows))
            {
                var points = Enumerable.Range(0, Series).Select(series => $"m,s={series} v={value},t=t{value} {row}");
                world.Merge(ms << 16, [.. points]);
            }
        }
    }

    [Fact]
    public void The_highest_version_wins_whenever_flushes_begin_write_and_end()
    {
        for (var seed = 0ul; seed < 200; seed++)
        {
            var random = new Prng(seed);
            using SeriesWorld ordered = SeriesWorld.Open(Placement), shuffled = SeriesWorld.Open(Placement);
            var writes = Enumerable.Range(10, 40)
                .Select(ms => (Version: (ulong)ms << 16, Points: Draw(random))).ToList();
            writes.ForEach(write => ordered.Merge(write.Version, write.Points));
            var hasWritten = false;
            foreach (var (version, points) in writes.Concat(writes).OrderBy(_ => random.Next()))
            {
                shuffled.Merge(version, points);
                hasWritten = random.Chance(0.5) ? AdvanceFlush(shuffled, hasWritten) : hasWritten;
            }

            Assert.Equal(Show(ordered), Show(shuffled));
        }
    }

    private static SeriesWorld OpenWithDefaults(IOrderedStore? ordered = null)
    {
        var world = new SeriesWorld { Substitute = ordered, Options = new() { Placement = Placement } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        return world;
    }

    /// <summary>Makes one of the three steps of a flush. Returns whether it has written but not ended.</summary>
    private static bool AdvanceFlush(SeriesWorld world, bool hasWritten)
    {
        if (world.Sealing is null)
        {
            world.BeginSeal();
            return false;
        }

        if (hasWritten)
        {
            world.EndSeal();
            return false;
        }

        world.Sealing.Run();
        return true;
    }

    private static string[] Draw(Prng random) =>
    [
        .. from time in Enumerable.Range(0, 12)
           where time == 0 || random.Chance(0.3)
           let text = random.Chance(0.5) ? $",t=t{random.Below(9)}" : ""
           select $"m,s={random.Below(2)} v={random.Below(99)}{text} {time}",
    ];

    private static string Show(SeriesWorld world)
    {
        using var reader = world.Store.Read();
        return SeriesWorld.Show(reader);
    }
}
