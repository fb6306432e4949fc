using System.Globalization;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Nodes find out by digests where their shards differ, and take what they lack as it was accepted.</summary>
public class ShardReaderTests
{
    private const long UnitNs = 1L << 39; // eight times to a window
    private static readonly ShardPlacement[] Placements = [new(new ShardingStrategy.BySeries(), 3), new(new ShardingStrategy.ByTime(20 * UnitNs), 2)];

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Digests_that_are_remembered_are_those_of_what_is_there() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), Remember).Check(Seeded.Config.WithMaxTest(Soak.Share(60, 10_000)));

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_node_that_takes_what_another_has_of_a_shard_is_equal_to_it() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), Take).Check(Seeded.Config.WithMaxTest(Soak.Share(60, 10_000)));

    [Fact]
    public void A_digest_is_the_same_on_every_node_for_ever()
    {
        using var world = SeriesWorld.Open(new ShardPlacement(new ShardingStrategy.BySeries(), 1));
        world.Merge(HybridTime.Unpack(1000, default).Packed, "m,host=a f=1.5,s=text 10", "m i=-3i,u=3u,b=true 20");
        Assert.Equal([new(0, 17520409085417320348)], world.Digest(0));
    }

    [Fact]
    public void Values_above_a_version_do_not_count()
    {
        using var world = SeriesWorld.Open(Placements[0]);
        var shards = Enumerable.Range(0, 3).ToList();
        world.Merge(10, "m f=1 10");
        var before = shards.ConvertAll(shard => world.Digest(shard));
        world.Merge(20, "m f=1 20", "m,host=a f=1 30");
        Assert.Equal(before, shards.ConvertAll(shard => world.Digest(shard, 19)));
        Assert.NotEqual(before, shards.ConvertAll(shard => world.Digest(shard, 20)));
    }

    private static bool Remember(ulong seed)
    {
        var random = new Prng(seed);
        var placement = Placements[random.Below(2)];
        using var world = SeriesWorld.Open(placement);
        var history = new SeriesHistory(random, span: 60);
        for (var i = 1; i < 40; i++)
        {
            var operation = Spread(history.Next(8));
            if (operation is Operation.Write write)
            {
                world.Merge((ulong)random.Below(2 * i), write.Points);
            }
            else
            {
                world.Stage(operation);
                world.Store.Commit();
            }

            switch (random.Below(8))
            {
                case 0:
                    world.Seal();
                    break;
                case 1:
                    world.BeginSeal();
                    world.RunSeal();
                    break;
                case 2 when random.Chance(0.3):
                    world.Restart();
                    break;
            }

            var (shard, through) = (random.Below(placement.ShardCount), random.Chance(0.5) ? ulong.MaxValue : (ulong)random.Below(2 * i));
            using var reader = world.Store.ReadShard(shard);
            Assert.Equal(reader.DigestTimes(TimeSeriesStore.WindowBits, long.MinValue, long.MaxValue, through, TestContext.Current.CancellationToken), world.Digest(shard, through));
            foreach (var window in world.Digest(shard, through).Keys)
            {
                var slices = reader.DigestTimes(TimeSeriesStore.SliceBits, window, window + (1L << TimeSeriesStore.WindowBits) - 1, through, TestContext.Current.CancellationToken);
                Assert.Equal(slices, world.Store.DigestSlices(shard, window, through, TestContext.Current.CancellationToken));
            }

            Assert.Equal(Sum(reader.DigestTimes(36, 0, 20 * UnitNs, through, TestContext.Current.CancellationToken)), Sum(reader.DigestSeries(0, 20 * UnitNs, through)));
        }

        return true;
    }

    private static bool Take(ulong seed)
    {
        var random = new Prng(seed);
        var placement = Placements[random.Below(2)];
        using var full = SeriesWorld.Open(placement);
        using var other = SeriesWorld.Open(placement);
        var history = new SeriesHistory(random, span: 60);
        for (var i = 1; i < 20; i++)
        {
            if (Spread(history.Next(8)) is Operation.Write write)
            {
                var version = (ulong)random.Below(2 * i);
                full.Merge(version, write.Points);
                if (random.Chance(0.7))
                {
                    other.Merge(version, write.Points);
                }
            }

            if (random.Chance(0.2))
            {
                full.Seal();
            }
        }

        for (var shard = 0; shard < placement.ShardCount; shard++)
        {
            Take(full, other, shard, random);
            Assert.Equal(full.Digest(shard), other.Digest(shard));
        }

        using var there = full.Store.Read();
        using var here = other.Store.Read();
        Assert.Equal(SeriesWorld.Show(there), SeriesWorld.Show(here));
        return true;
    }

    /// <summary>Page by page, window by window.</summary>
    private static void Take(SeriesWorld from, SeriesWorld to, int shard, Prng random)
    {
        using var reader = from.Store.ReadShard(shard);
        foreach (var window in from.Digest(shard).Keys)
        {
            var last = window + (1L << TimeSeriesStore.WindowBits) - 1;
            var series = reader.DigestSeries(window, last, ulong.MaxValue).Keys.ToHashSet();
            for (GroupCursor? next = GroupCursor.First; next is { } place;)
            {
                var page = new GroupPage(1 + random.Below(1000));
                next = reader.ReadGroups(series, window, last, place, page);
                foreach (var groups in page.Batches())
                {
                    Assert.Equal(0, Assert.IsType<WriteResult.Stored>(to.Store.MergeGroups(groups)).Refused);
                    to.Store.Commit();
                }

                Assert.True(next?.IsAfter(place) != false);
            }
        }
    }

    /// <summary>The same over many windows.</summary>
    private static Operation Spread(Operation operation) => operation switch
    {
        Operation.Write write => new Operation.Write([.. write.Points.Select(point => $"{point[..point.LastIndexOf(' ')]} {Spread(long.Parse(point[point.LastIndexOf(' ')..], CultureInfo.InvariantCulture))}")]),
        Operation.Delete delete => delete with { From = Spread(delete.From), To = Spread(delete.To) },
        _ => operation,
    };

    private static long Spread(long time) => time is long.MinValue or long.MaxValue ? time : time * UnitNs;

    private static ulong Sum(SortedDictionary<long, ulong> digests) => digests.Values.Aggregate(0ul, (sum, digest) => sum + digest);
}
