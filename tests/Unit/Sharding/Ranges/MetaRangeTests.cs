using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Sharding.Ranges.RangeCluster;

namespace Trefoil.Unit.Sharding.Ranges;

/// <summary>The map finds one range for each subject, and news of it may come in any order. Each number of a schedule stands for one random change.</summary>
public sealed class MetaRangeTests
{
    private static readonly Config Schedules = Seeded.Config.WithMaxTest(50).WithEndSize(60);

    [Fact]
    public void A_subject_is_found_in_the_range_whose_bounds_hold_it()
    {
        var cluster = new RangeCluster(1, [1]);
        Assert.Null(MetaRange.None.Find("drug/aspirin"u8));
        cluster.Split(1, "m");

        Assert.Equal(1UL, cluster.Map.Find("drug/aspirin"u8)!.Id);
        Assert.Equal(1UL, cluster.Map.Find("lzz"u8)!.Id);
        Assert.Equal(2UL, cluster.Map.Find("m"u8)!.Id);
        Assert.Equal(2UL, cluster.Map.Find("\uFFFF"u8)!.Id);
    }

    [Fact]
    public void Subjects_spread_over_the_shards_and_stay_where_they_are()
    {
        Assert.Equal([4, 4, 10], new[] { "drug/aspirin/safety", "scheme://a/b", "x" }.Select(subject => SubjectShard.Of(Bytes(subject), 16)));
        var counts = Enumerable.Range(0, 16_000).CountBy(i => SubjectShard.Of(Bytes($"subject/{i}"), 16)).ToList();
        Assert.Equal(16, counts.Count);
        Assert.All(counts, count => Assert.InRange(count.Value, 850, 1150));
    }

    [Fact]
    public void A_prefix_overlaps_all_ranges_that_may_have_subjects_under_it()
    {
        var cluster = new RangeCluster(1, [1]);
        cluster.Split(1, "drug/b"); // 1 | 2
        cluster.Split(2, "drug/m"); // 1 | 2 | 3
        cluster.Split(3, "e"); // 1 | 2 | 3 | 4

        Assert.Equal([1UL, 2UL, 3UL], Overlapping("drug/"));
        Assert.Equal([1UL, 2UL, 3UL], Overlapping("drug"));
        Assert.Equal([2UL], Overlapping("drug/b"));
        Assert.Equal([1UL], Overlapping("a"));
        Assert.Equal([1UL, 2UL, 3UL, 4UL], Overlapping(""));

        ulong[] Overlapping(string prefix) => [.. cluster.Map.Overlapping(Bytes(prefix)).Select(range => range.Id)];
    }

    [Fact]
    public void After_any_schedule_each_key_is_covered_exactly_once() => Prop.ForAll<int[]>(steps =>
    {
        foreach (var map in States(steps))
        {
            for (var shard = 0; shard < map.ShardCount; shard++)
            {
                foreach (var probe in Probes)
                {
                    Assert.Single(map.Of(shard), range => range.Contains(probe));
                }
            }
        }
    }).Check(Schedules);

    [Fact]
    public void The_newer_of_two_states_is_what_they_merge_to() => Prop.ForAll<int[]>(steps =>
    {
        var states = States(steps);
        var random = new Prng((ulong)steps.Length);
        for (var i = 0; i < 10; i++)
        {
            var (a, b) = (random.Below(states.Count), random.Below(states.Count));
            AssertSame(states[Math.Max(a, b)], states[a].Merge(states[b]));
        }
    }).Check(Schedules);

    [Fact]
    public void Pieces_of_news_in_any_order_and_number_make_one_map() => Prop.ForAll<int[]>(steps =>
    {
        var random = new Prng((ulong)steps.Length + 7);
        var states = States(steps);
        var news = states.SelectMany(state => state.Ranges).Distinct().Where(_ => random.Chance(0.6)).ToList();
        var (once, twice) = (Known(news), Known([.. news.Concat(news).OrderBy(_ => random.Next())]));
        AssertSame(once, twice);

        foreach (var probe in Probes)
        {
            for (var shard = 0; shard < once.ShardCount; shard++)
            {
                var newest = news.Where(range => range.Shard == shard && range.Contains(probe)).MaxBy(range => range.Generation);
                var found = once.Of(shard).SingleOrDefault(range => range.Contains(probe));
                Assert.Equal((newest?.Id, newest?.Generation), (found?.Id, found?.Generation));
            }
        }

        AssertSame(states[^1], once.Merge(states[^1]));
    }).Check(Schedules);

    [Fact]
    public void Merging_is_commutative_associative_and_idempotent() => Prop.ForAll<int[]>(steps =>
    {
        var random = new Prng((ulong)steps.Length + 3);
        var facts = States(steps).SelectMany(state => state.Ranges).Distinct().ToList();
        var (a, b, c) = (Some(), Some(), Some());
        AssertSame(a.Merge(b), b.Merge(a));
        AssertSame(a.Merge(b).Merge(c), a.Merge(b.Merge(c)));
        AssertSame(a, a.Merge(a));
        AssertSame(a.Merge(b), a.Merge(b).Merge(a));

        MetaRange Some() => Known([.. facts.Where(_ => random.Chance(0.4))]);
    }).Check(Schedules);

    [Fact]
    public void Maps_of_two_clusters_do_not_merge()
    {
        var (two, three) = (new RangeCluster(1, [1], [1]).Map, new RangeCluster(1, [1], [1], [1]).Map);
        Assert.Throws<ArgumentException>(() => two.Merge(three));
        Assert.Throws<ArgumentException>(() => two.Merge(three.Of(2)[0]));
        Assert.Same(two, two.Merge(MetaRange.None));
        Assert.Same(two, MetaRange.None.Merge(two));
    }

    [Fact]
    public void A_descriptor_is_read_as_it_was_written() => Prop.ForAll<int[]>(steps =>
    {
        foreach (var range in States(steps)[^1].Ranges)
        {
            var writer = new ByteWriter();
            RangeCodec.Write(writer, range);
            var reader = new ByteReader(writer.Written);
            Assert.True(RangeCodec.TryRead(ref reader, out var read) && reader.Ended);
            Assert.Equal(range, read);
            reader = new ByteReader(writer.Written[..^1]);
            Assert.False(RangeCodec.TryRead(ref reader, out _) && range.End.Length != 1);
        }
    }).Check(Schedules);

    private static readonly byte[][] Probes = [.. Enumerable.Range(0, 40).Select(i => Bytes($"{(char)('a' + (i / 2))}{(i % 2 == 0 ? "" : "x")}"))];

    private static MetaRange Known(List<RangeDescriptor> news) =>
        news.Aggregate(new MetaRange([[], [], []]), (map, range) => map.Merge(range));

    /// <summary>Equal, and equal to the byte.</summary>
    private static void AssertSame(MetaRange expected, MetaRange actual)
    {
        Assert.Equal(expected.Ranges, actual.Ranges);
        Assert.Equal(expected, actual);
        Assert.Equal(Written(expected), Written(actual));
    }

    private static byte[] Written(MetaRange map)
    {
        var writer = new ByteWriter();
        foreach (var range in map.Ranges)
        {
            RangeCodec.Write(writer, range);
        }

        return writer.ToArray();
    }

    /// <summary>The map after each change of a random schedule of splits, merges, moves and departures.</summary>
    private static List<MetaRange> States(int[] steps)
    {
        var cluster = new RangeCluster(4, [1, 2], [2, 3], [3, 4]);
        var states = new List<MetaRange> { cluster.Map };
        foreach (var (i, step) in steps.Index())
        {
            Change(cluster, new Prng((ulong)((step * 7919) + i)));
            Assert.True(cluster.Map.IsWhole);
            Assert.True(Topology.TryDecode(cluster.Topology.Encode(), out var read));
            Assert.Equal(cluster.Map, read.Ranges);
            states.Add(cluster.Map);
        }

        return states;
    }

    private static void Change(RangeCluster cluster, Prng random)
    {
        var ranges = cluster.Map.Of(random.Below(3));
        var position = random.Below(ranges.Count);
        var range = ranges[position];
        switch (random.Below(10))
        {
            case < 4:
                cluster.Split(range.Id, $"{(char)('a' + random.Below(20))}{(random.Chance(0.5) ? "" : "x")}");
                break;
            case < 6 when position + 1 < ranges.Count:
                cluster.Merge(range.Id, ranges[position + 1].Id);
                break;
            case < 8:
                cluster.Move(range.Id, [.. Enumerable.Range(1, 4).Where(_ => random.Chance(0.5))]);
                break;
            case 8:
                cluster.CaughtUp(range.Id, 1 + random.Below(4));
                break;
            default:
                var who = 1 + random.Below(4);
                cluster.Cluster.Remove(who);
                cluster.Cluster.Join(who);
                cluster.Keep(who);
                break;
        }
    }
}
