using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;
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
                if (random.Chance(0.5))
                {
                    packed++;
                    Assert.NotNull(shuffled.Store.MergeGroups(Pack(version, points)));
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

    [Fact]
    public void Large_copied_groups_stay_right_when_points_are_written_into_them()
    {
        for (var seed = 0ul; seed < 40; seed++)
        {
            var random = new Prng(seed);
            using SeriesWorld written = Open(), copied = Open(), second = Open();
            for (var version = 1ul << 16; version < 7 << 16; version += 1 << 16)
            {
                var (first, count) = (random.Below(12_000), random.Chance(0.6) ? 900 + random.Below(2000) : 2);
                string[] points = [.. Enumerable.Range(first, count).Select(time => $"m v={random.Below(99)},w={time}i {time}")];
                written.Merge(version, points);
                Assert.NotNull(copied.Store.MergeGroups(Pack(version, points)));
                copied.Store.Commit();
                Assert.All([written, copied], world => world.Merge(version + 1, $"m v=-1 {first + (int)(seed * 100)}"));
                Disturb(copied, random);
            }

            copied.Seal();
            GroupsOf(copied).ForEach(groups => Assert.NotNull(second.Store.MergeGroups(groups)));
            second.Store.Commit();
            second.Seal();
            Assert.All([copied, second], world => Assert.Equal(Show(written), Show(world)));
        }
    }

    [Fact]
    public void A_large_copied_group_is_stored_and_passed_on_with_the_bytes_that_it_came_with()
    {
        // Left to itself, a store would encode these zeros as decimals.
        var (rows, unusual, batch) = (new RowGroup(keepsVersions: true), new ByteWriter(), new GroupBatchWriter());
        unusual.Byte(3);
        XorFloats.Write(unusual, new ulong[1500]);
        foreach (var first in (int[])[0, 1500])
        {
            Enumerable.Range(first, 1500).Select(time => (long)time).ToArray().CopyTo(rows.Begin(1500));
            var column = rows.Column(new Field(0, "v", FieldType.Float));
            column.SetAll(0, new ulong[1500], versions: []);
            column.Encoded.Add(0, 1500, unusual.Written);
            batch.Add([1, 0, (byte)'m'], rows, 0, 1500);
        }

        using var world = Open();
        world.Store.MergeGroups(new(SeriesWorld.Database, "", 1, batch.Bytes.ToArray()));
        world.Store.Commit();
        world.Seal();

        var sent = Assert.Single(GroupsOf(world)).Points.ToArray();
        Assert.Equal(batch.Bytes.ToArray(), sent);
        Assert.Equal(2, sent.AsSpan().Count(unusual.Written));
    }

    [Fact]
    public void Sums_that_are_asked_for_after_each_write_equal_those_of_the_points()
    {
        for (var seed = 0ul; seed < 100; seed++)
        {
            var random = new Prng(seed);
            using var world = Open();
            for (var step = 1; step < 12; step++)
            {
                world.Merge((ulong)random.Below(100_000) << 16, Draw(random));
                if (random.Chance(0.2))
                {
                    var deletion = new StoreChange.DropMeasurement(SeriesWorld.Database, "m");
                    world.Store.Stage(deletion, SeriesWorld.At(step * 5000));
                    world.Store.Commit();
                }

                Disturb(world, random);
                world.Store.ViewSums(shard: null, CancellationToken.None).Dispose();
                using var points = world.Store.ReadShard(0);
                var through = (ulong)random.Below(150_000) << 16;
                var expected = points.DigestTimes(SumCell.WindowBits, 0, 9999, through, CancellationToken.None);
                Assert.Equal(expected, world.Digest(0, through));
            }
        }
    }

    [Theory]
    [InlineData(16, 64_000, 60_000, true)]
    [InlineData(15, 64_000, 60_000, false)]
    [InlineData(16, 64_000, 63_999, false)]
    [InlineData(16, 640_000, 600_000, false)]
    public void Many_modest_windows_that_a_lagging_node_has_in_part_are_sent_together(
        int differing, long there, long here, bool isSent) =>
        Assert.Equal(isSent, WindowRun.TakesAmong(differing, there, here));

    private static VersionedPoints Pack(ulong version, string[] points)
    {
        using var world = Open();
        world.Merge(version, points);
        return Assert.Single(GroupsOf(world));
    }

    private static List<VersionedPoints> GroupsOf(SeriesWorld world)
    {
        using var reader = world.Store.ReadShard(0);
        var page = new GroupPage(int.MaxValue);
        Assert.Null(reader.ReadGroups(wanted: null, long.MinValue, long.MaxValue, GroupCursor.First, page));
        return page.Batches();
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
