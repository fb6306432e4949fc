using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

public sealed class ArrivalOrderTests
{
    [Fact]
    public void Writes_give_the_same_store_in_any_order_as_points_or_as_groups()
    {
        var packed = 0;
        for (var seed = 0ul; seed < 200; seed++)
        {
            var random = new Prng(seed);
            using SeriesWorld ordered = Open(), shuffled = Open();
            var writes = Enumerable.Range(10, 12).Select(ms => (Version: (ulong)ms << 16, Points: Draw(random))).ToList();
            writes.ForEach(write => ordered.Merge(write.Version, write.Points));
            foreach (var (version, points) in writes.OrderBy(_ => random.Next()))
            {
                if (random.Chance(0.5) && new BatchPacker().TryPack(shuffled.Batch(points), version) is { } groups)
                {
                    packed++;
                    Assert.NotNull(shuffled.Store.MergeGroups(new(SeriesWorld.Database, "", version, groups)));
                }
                else
                {
                    shuffled.Merge(version, points);
                }

                shuffled.Store.Commit();
                Disturb(shuffled, random);
            }

            Assert.Equal(Show(ordered), Show(shuffled));
            Assert.Equal(ordered.Digest(0), shuffled.Digest(0));
        }

        Assert.InRange(packed, 500, 1500);
    }

    [Fact]
    public void A_late_write_needs_a_search_only_where_a_newer_one_has_its_times()
    {
        var written = new WrittenTimes(storedVersion: 5);
        for (var step = 10; step < 20_000; step += 2)
        {
            written.Add((ulong)step, new(step, step));
        }

        Assert.False(written.MayHaveNewer(19_001, new(19_001, 19_001)));
        Assert.True(written.MayHaveNewer(5, new(0, 0)));
        Assert.All(Enumerable.Range(5, 9995), half => Assert.True(written.MayHaveNewer(2 * (ulong)half, new(2 * half, 2 * half))));
    }

    private static SeriesWorld Open() => SeriesWorld.Open(new(new ShardingStrategy.BySeries(), 1));

    private static string[] Draw(Prng random)
    {
        var (first, step) = (random.Below(600), 1 + random.Below(2));
        return
        [
            .. from series in Enumerable.Range(0, 2)
               let textFrom = random.Below(120)
               from row in Enumerable.Range(0, 20 + random.Below(80))
               let text = row >= textFrom ? $",t=\"{random.Below(3)}\"" : ""
               select $"m,s={series} v={random.Below(9)}{text} {first + (row * step)}",
        ];
    }

    private static void Disturb(SeriesWorld world, Prng random)
    {
        if (random.Chance(0.15))
        {
            world.Seal();
        }
        else if (random.Chance(0.1))
        {
            world.Restart();
        }
    }

    private static string Show(SeriesWorld world)
    {
        using var reader = world.Store.Read();
        return SeriesWorld.Show(reader) + SeriesWorld.Show(reader, 200, 300, descending: true);
    }
}
