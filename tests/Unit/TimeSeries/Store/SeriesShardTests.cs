using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A store that is part of a cluster knows of each series in which shard it is, and keeps the parts of one that lies in several apart.</summary>
public class SeriesShardTests
{
    private static readonly ShardPlacement BySeries = new(new ShardingStrategy.BySeries(), 16);
    private static readonly ShardPlacement ByMeasurement = new(new ShardingStrategy.ByMeasurement(), 16);
    private static readonly ShardPlacement ByTime = new(new ShardingStrategy.ByTime(100), 4);
    private static readonly ShardPlacement Composite = new(new ShardingStrategy.Composite(100), 4);

    public static IEnumerable<ITheoryDataRow> Placements =>
        new TheoryData<ShardPlacement>(BySeries, ByMeasurement, ByTime, Composite);

    [Theory]
    [MemberData(nameof(Placements))]
    internal void Each_point_is_in_the_shard_that_the_placement_says_before_and_after_a_seal_and_a_restart(ShardPlacement placement)
    {
        using var world = SeriesWorld.Open(placement);
        world.Write([.. Points()]);
        Check();
        world.Restart();
        Check();
        world.Seal();
        Check();
        world.Restart();
        world.Write("m,host=a v=1 100000", "m,host=c v=1 1");
        world.Restart(cleanly: true);
        Check();

        void Check()
        {
            var seen = 0;
            for (var shard = 0; shard < placement.ShardCount; shard++)
            {
                using var reader = world.Store.Read(new HashSet<int> { shard });
                foreach (var series in SeriesWorld.AllSeries(reader))
                {
                    Assert.Equal(shard, series.Shard);
                    using var cursor = reader.Open(series, series.Measurement.Find("v")!.Value, long.MinValue, long.MaxValue);
                    while (cursor.MoveNext())
                    {
                        foreach (var time in cursor.Times)
                        {
                            Assert.Equal(shard, placement.ShardOf(Hash64.Of(SeriesKey.MeasurementOf(series.Key)), series.Id, time));
                            seen++;
                        }
                    }
                }
            }

            using var all = world.Store.Read();
            Assert.Equal(seen, SeriesWorld.AllSeries(all).Sum(series => Count(all, series)));
            Assert.True(seen >= 40);
        }
    }

    [Fact]
    public void A_series_whose_points_lie_in_several_shards_counts_once_and_is_dropped_as_one()
    {
        using var world = SeriesWorld.Open(ByTime);
        world.Write([.. Points()]);
        Assert.Equal(2, world.Store.SeriesCount);
        world.Change(new StoreChange.DropSeries(SeriesWorld.Database, SeriesSelector.TryParse("WHERE host = 'a'")!));
        Assert.Equal(1, world.Store.SeriesCount);
        Assert.StartsWith("host=b", world.Read("m", "v"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_limit_of_series_does_not_refuse_further_parts_of_those_that_there_are()
    {
        using var world = SeriesWorld.Open(ByTime);
        Assert.Equal(0, world.Write([.. Enumerable.Range(0, 50).Select(i => $"m{i} v=1 1")]).Refused);
        Assert.Equal(0, world.Write("m7 v=1 101").Refused);
        Assert.Equal(RefusalKind.SeriesLimit, world.Write("m50 v=1 1").Refusals[0].Kind);
    }

    [Fact]
    public void Questions_answer_the_same_whichever_shards_the_points_are_in()
    {
        string[] questions =
        [
            "SHOW SERIES", "SHOW SERIES EXACT CARDINALITY", "SHOW TAG VALUES WITH KEY = host", "SHOW MEASUREMENTS", "SELECT v FROM m", "SELECT count(v), mean(v), last(v) FROM m GROUP BY *",
            "SELECT derivative(v) FROM m GROUP BY host", "SELECT v FROM m ORDER BY time DESC LIMIT 3", "SELECT max(v) FROM m WHERE time < 350 GROUP BY time(50ns)", "SELECT v FROM m GROUP BY * SLIMIT 1 SOFFSET 1",
        ];
        using var plain = new AskedStore();
        plain.Write(Points());
        foreach (var placement in new[] { BySeries, ByTime, Composite })
        {
            using var sharded = new AskedStore(placement: placement);
            sharded.Write(Points());
            foreach (var question in questions)
            {
                Assert.Equal(plain.Ask(question), sharded.Ask(question));
            }
        }
    }

    [Fact]
    public void A_store_with_points_is_not_opened_with_another_placement_and_says_what_to_do()
    {
        using var world = SeriesWorld.Open(BySeries);
        world.Write("m v=1 10");
        for (var seals = 0; seals < 2; seals++)
        {
            foreach (var other in new[] { null, ByTime, ByMeasurement, BySeries with { ShardCount = 32 } })
            {
                var refusal = Reopen(world, other);
                Assert.Contains("placed by sharding_strategy = \"BySeries\" and shard_count = 16", refusal, StringComparison.Ordinal);
                Assert.Contains("Restore the previous settings", refusal, StringComparison.Ordinal);
            }

            world.Options = world.Options with { Placement = BySeries };
            world.Start();
            world.Seal();
            Assert.Equal(": 10=1", world.Read("m", "v"));
        }
    }

    [Fact]
    public void A_store_without_series_is_opened_with_any_placement()
    {
        using var world = SeriesWorld.Open(BySeries);
        world.Write("m v=1 10");
        world.Change(new StoreChange.DropSeries(SeriesWorld.Database, SeriesSelector.All));
        foreach (var other in new[] { ByTime, null, ByMeasurement })
        {
            Assert.Equal("", Reopen(world, other));
        }
    }

    [Fact]
    public void A_node_by_itself_may_join_a_cluster_that_keeps_its_series_whole()
    {
        using var world = SeriesWorld.Open();
        world.Write([.. Points()]);
        world.Seal();
        Assert.Contains("were placed by no shards", Reopen(world, ByTime), StringComparison.Ordinal);
        Assert.Equal("", Reopen(world, BySeries));
        using (var reader = world.Store.Read())
        {
            Assert.All(SeriesWorld.AllSeries(reader), series => Assert.Equal(BySeries.ShardOf(0, series.Id, 0), series.Shard));
        }

        world.Seal();
        Assert.Equal("", Reopen(world, BySeries));
    }

    [Fact]
    public void A_node_by_itself_that_gets_company_while_it_runs_is_as_one_that_had_it_from_the_start()
    {
        using var running = Alone();
        using var restarted = Alone();
        Assert.Contains("were placed by no shards", running.Store.Place(ByTime, SeriesWorld.At(1)), StringComparison.Ordinal);
        running.BeginSeal(); // ends when the points have shards
        Assert.Null(running.Store.Place(BySeries, SeriesWorld.At(1)));
        running.Store.Commit();
        Assert.Equal("", Reopen(restarted, BySeries));
        restarted.Store.Begin(SeriesWorld.At(1));
        restarted.Store.Commit();

        foreach (var world in new[] { running, restarted })
        {
            world.Merge(version: 9, "m,host=a v=900 10", "m,host=c v=1 10");
            world.Merge(version: 7, "m,host=a v=700,w=7 10", "m,host=b v=7 -87");
        }

        var expected = Digests(restarted);
        Assert.Equal(expected, Digests(running));
        running.Options = running.Options with { KeepsPlacement = true };
        running.Restart();
        running.Seal();
        running.Restart();
        Assert.Equal((expected, BySeries), (Digests(running), running.Store.Placement));
        Assert.Equal(restarted.Read("m", "v"), running.Read("m", "v"));
        Assert.Contains("10=900", running.Read("m", "v"), StringComparison.Ordinal);

        // It can also move to other shards that keep series whole.
        foreach (var count in new[] { 3, 40 })
        {
            var placement = BySeries with { ShardCount = count };
            using var direct = Alone();
            Assert.Null(direct.Store.Place(placement, SeriesWorld.At(1)));
            direct.Merge(version: 9, "m,host=a v=900 10", "m,host=c v=1 10");
            direct.Merge(version: 7, "m,host=a v=700,w=7 10", "m,host=b v=7 -87");
            Assert.Null(running.Store.Place(placement, SeriesWorld.At(2)));
            running.Store.Commit();
            Assert.Equal(Digests(direct), Digests(running));
            running.Seal();
            running.Restart();
            Assert.Equal(Digests(direct), Digests(running));
        }

        static SeriesWorld Alone()
        {
            var world = SeriesWorld.Open();
            world.Write([.. Points()]);
            world.Seal();
            world.Write([.. Points().Select(point => point.Replace("v=", "v=1", StringComparison.Ordinal)).Take(10)]);
            return world;
        }

        static string Digests(SeriesWorld world) => string.Join('\n', Enumerable.Range(0, world.Store.Placement!.ShardCount).Select(shard => string.Join(' ', world.Digest(shard))));
    }

    private static IEnumerable<string> Points() => Enumerable.Range(0, 40).Select(i => $"m,host={(i % 2 == 0 ? "a" : "b")} v={i} {(i * 13) - 100}");

    private static int Count(StoreReader reader, Series series)
    {
        var count = 0;
        using var cursor = reader.Open(series, series.Measurement.Find("v")!.Value, long.MinValue, long.MaxValue);
        while (cursor.MoveNext())
        {
            count += cursor.Count;
        }

        return count;
    }

    /// <summary>The refusal; empty, and a store, if there is none.</summary>
    private static string Reopen(SeriesWorld world, ShardPlacement? placement)
    {
        world.Store.Dispose();
        world.Options = world.Options with { Placement = placement };
        var result = world.TryStart();
        return result is StoreOpenResult.Refused(var refusal) ? refusal : "";
    }
}
