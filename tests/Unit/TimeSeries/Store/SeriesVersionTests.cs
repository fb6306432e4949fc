using System.Globalization;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Owners of a shard get the same batches in different orders, some twice, and must end with the same points.</summary>
public class SeriesVersionTests
{
    private static readonly ShardPlacement BySeries = new(new ShardingStrategy.BySeries(), 16);
    private static readonly ShardPlacement[] Placements = [BySeries, new(new ShardingStrategy.ByTime(20), 3), new(new ShardingStrategy.Composite(50), 4)];

    [Fact]
    public void The_higher_version_of_a_value_stays_field_by_field_whenever_it_comes()
    {
        using var world = SeriesWorld.Open(BySeries);
        world.Merge(20, "m a=2,b=2 10", "m a=2 30");
        world.Merge(10, "m a=1,c=1 10", "m a=1 20", "m c=1 30");
        Assert.Equal((": 10=2 20=1 30=2", ": 10=2", ": 10=1 30=1"), (world.Read("m", "a"), world.Read("m", "b"), world.Read("m", "c")));
        world.Seal();
        world.Merge(15, "m a=1.5,c=1.5 10", "m a=1.5 20");
        Assert.Equal((": 10=2 20=1.5 30=2", ": 10=2", ": 10=1.5 30=1"), (world.Read("m", "a"), world.Read("m", "b"), world.Read("m", "c")));
    }

    [Fact]
    public void Of_equal_versions_the_greater_value_stays_and_within_a_batch_the_last()
    {
        using var world = SeriesWorld.Open(BySeries);
        world.Merge(10, "m f=1,s=b 10", "m f=7 20", "m f=5 20");
        world.Merge(10, "m f=2,s=a 10", "m f=6 20");
        world.Merge(10, "m f=1,s=b 10", "m f=7 20", "m f=5 20");
        Assert.Equal((": 10=2 20=6", ": 10=b"), (world.Read("m", "f"), world.Read("m", "s")));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void The_same_batches_in_any_order_and_doubled_end_in_the_same_points() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, batches: 25, maxPoints: 12, span: 100))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(60, 10_000)));

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void So_they_do_when_groups_are_full() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, batches: 8, maxPoints: 2500, span: 8000))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(2, 500)));

    private static bool Run(ulong seed, int batches, int maxPoints, int span)
    {
        var random = new Prng(seed);
        var history = new SeriesHistory(random, span);
        var (accepted, model) = (new List<(ulong Version, string[] Points)>(), new VersionModel());
        while (accepted.Count < batches)
        {
            if (history.Next(maxPoints) is Operation.Write write)
            {
                // Few versions, so that some are equal.
                accepted.Add(((ulong)(accepted.Count + random.Below(6)) << 16, write.Points));
                model.Merge(accepted[^1].Version, write.Points);
            }
        }

        var placement = Placements[random.Below(Placements.Length)];
        var digests = new List<string>();
        for (var node = 0; node < 2; node++)
        {
            using var world = SeriesWorld.Open(placement);
            Deliver(world, random, accepted);
            using var reader = world.Store.Read();
            Assert.Equal(model.Show(), SeriesWorld.Show(reader));
            digests.Add(string.Join('\n', Enumerable.Range(0, placement.ShardCount).Select(shard => string.Join(' ', world.Digest(shard)))));
        }

        Assert.Equal(digests[0], digests[1]);

        return true;
    }

    private static void Deliver(SeriesWorld world, Prng random, List<(ulong Version, string[] Points)> batches)
    {
        var waiting = batches.Concat(batches.Where(_ => random.Chance(0.4))).ToList();
        while (waiting.Count > 0)
        {
            // Mostly in order, as a network delivers.
            var next = random.Chance(0.7) ? 0 : random.Below(waiting.Count);
            if (random.Chance(0.1))
            {
                // Not acknowledged, so it is sent again.
                world.Store.Merge(SeriesWorld.Database, "", world.Batch(waiting[next].Points), waiting[next].Version);
                world.Crash(random, (CrashMode)random.Below(3));
                world.Start();
                continue;
            }

            world.Merge(waiting[next].Version, waiting[next].Points);
            waiting.RemoveAt(next);
            switch (random.Below(12))
            {
                case 0:
                    world.Seal();
                    break;
                case 1 when world.Sealing is null:
                    world.BeginSeal();
                    break;
                case 2:
                    world.RunSeal();
                    break;
                case 3:
                    world.Restart(cleanly: random.Chance(0.5));
                    break;
            }
        }
    }

    /// <summary>The rule in the simplest way: for each series, field and time the greatest pair of version and value.</summary>
    private sealed class VersionModel
    {
        private readonly SortedDictionary<string, SortedDictionary<long, (ulong Version, string Order, string Value)>> _columns = new(StringComparer.Ordinal);

        public void Merge(ulong version, string[] points)
        {
            var last = new Dictionary<(string Column, long Time), string>();
            foreach (var parts in points.Select(point => point.Split(' ')))
            {
                foreach (var field in parts[1].Split(',').Select(field => field.Split('=')))
                {
                    last[($"{parts[0]} {field[0]}", long.Parse(parts[2], CultureInfo.InvariantCulture))] = field[1];
                }
            }

            foreach (var ((column, time), value) in last)
            {
                var values = _columns.TryGetValue(column, out var known) ? known : _columns[column] = [];
                var merged = (version, OrderOf(column[^1], value), column[^1] is 'i' or 'u' ? value[..^1] : value);
                values[time] = values.TryGetValue(time, out var old) && Compare(old, merged) > 0 ? old : merged;
            }
        }

        public string Show() =>
            string.Join('\n', _columns.Select(column => $"{column.Key}: {string.Join(' ', column.Value.Select(value => $"{value.Key}={value.Value.Value}"))}"));

        private static int Compare((ulong Version, string Order, string Value) left, (ulong Version, string Order, string Value) right) =>
            left.Version != right.Version ? left.Version.CompareTo(right.Version) : string.CompareOrdinal(left.Order, right.Order);

        /// <summary>Bits as hexadecimal digits, which sort as they do.</summary>
        private static string OrderOf(char field, string value) => field switch
        {
            'f' => BitConverter.DoubleToUInt64Bits(double.Parse(value, CultureInfo.InvariantCulture)).ToString("X16", CultureInfo.InvariantCulture),
            'i' => long.Parse(value[..^1], CultureInfo.InvariantCulture).ToString("X16", CultureInfo.InvariantCulture),
            'u' => ulong.Parse(value[..^1], CultureInfo.InvariantCulture).ToString("X16", CultureInfo.InvariantCulture),
            _ => value,
        };
    }
}
