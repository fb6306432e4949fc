using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Sync;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Series that come and go: what they cost afterwards, and that no answer depends on where they are kept.</summary>
public sealed class ColdSeriesTests
{
    private const long Hour = RetentionPolicy.HourNs, Day = 24 * Hour, DayMs = Day / 1_000_000;

    private static readonly ShardPlacement?[] Placements =
        [null, new(new ShardingStrategy.BySeries(), 3), new(new ShardingStrategy.Composite(Day), 3)];

    private static readonly string[] Values = ["a", "a\0", "a\u0001", "ab", "\uE000", "\U0001F600", "é"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_query_selects_only_the_series_of_its_time(bool cools)
    {
        using var world = Open(cools);
        WriteDays(world, 0, 30);
        string Explain(int day) => Ask(world, $"EXPLAIN SELECT mean(v) FROM m WHERE {On(day)} GROUP BY time(1m), pod");

        Assert.Contains("NUMBER OF SERIES: 20\n", Explain(29));
        world.Restart(cleanly: true);
        world.Cool();
        Assert.All([0, 15, 29], day => Assert.Contains("NUMBER OF SERIES: 20\n", Explain(day)));
    }

    [Fact]
    public void The_cold_index_is_read_only_around_the_time_or_the_tag_that_is_asked_for()
    {
        using var world = Open();
        WriteDays(world, 0, 100);
        world.Write("m,pod=long v=1 0", $"m,pod=long v=1 {90 * Day}");
        world.Cool();

        Assert.Equal((20, 0), Cost(null, new(99 * Day, 100 * Day)));
        Assert.Equal((21, 22), Cost(null, new(50 * Day, (50 * Day) + Hour)));
        Assert.Equal((1, 1), Cost(new TagPredicate.Equal("pod", "7-7"), TimeBounds.All));

        (int, long) Cost(TagPredicate? where, TimeBounds times)
        {
            using var reader = world.Store.Read();
            var found = reader.Finder.Select(PolicyOf(world).Find("m")!.Value, where, times, null, default);
            return (found.Count, reader.Finder.Stored.Visited);
        }
    }

    [Fact]
    public void A_store_without_cold_series_gets_some_and_then_loads_only_recent_ones()
    {
        using var world = Open(cools: false);
        WriteDays(world, 0, 100);
        world.Cool();
        Assert.Equal((1, 2000), (FormatOf(world), InMemory(world)));

        world.Options = world.Options with { ColdAfterNs = Day };
        world.Restart(cleanly: true);
        Assert.True(world.Store.WantsUpkeep());
        world.Cool();
        Assert.Equal((3, 40), (FormatOf(world), InMemory(world)));

        world.Restart();
        Assert.Equal((2000, 40), (world.Store.SeriesCount, InMemory(world)));
        Assert.EndsWith(" 4000", Ask(world, "SELECT count(v) FROM m"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void With_retention_the_series_the_limits_and_the_store_level_off(bool cools)
    {
        using var world = Open(cools, new() { MaxSeriesPerDatabase = 160, MaxValuesPerTag = 160 });
        Assert.Empty(Ask(world, "ALTER RETENTION POLICY autogen ON db DURATION 7d"));
        List<int> pairs = [];
        for (var day = 0; day < 40; day++)
        {
            Expire(world, day);
            WriteDays(world, day, 1);
            world.Cool();
            pairs.Add(CountPairs(world));
        }

        Assert.Single(pairs.Skip(10).Distinct());
        var ended = Enumerable.Range(0, cools ? 120 : 0); // The series of six days are cold, and leave their room.
        Assert.All(ended, room => Assert.Equal(0, world.Write($"other,pod={room} v=1 {39 * Day}").Refused));
        Assert.Equal(1, world.Write($"m,pod=more v=1 {39 * Day}").Refused);
        Assert.Equal(0, world.Write($"m,app=0,pod=33-0 v=1 {39 * Day}").Refused);
    }

    [Fact]
    public void A_dropped_database_leaves_in_bounded_steps_also_through_a_restart()
    {
        using var world = Open(options: new() { SealBatchBytes = 500 });
        WriteDays(world, 0, 50);
        world.Cool();
        var before = CountPairs(world);

        world.Change(new StoreChange.DropDatabase(SeriesWorld.Database));
        world.Seal();

        Assert.InRange(CountPairs(world), before * 3 / 4, before - 1);
        world.Restart();
        Assert.True(world.Store.WantsUpkeep());
        world.Cool();
        Assert.Equal(2, world.KeysBetween([], [])); // the catalog and the watermark
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deletion_of_too_many_cold_series_is_refused_and_works_in_parts(bool isClustered)
    {
        var placement = isClustered ? new ShardPlacement(new ShardingStrategy.BySeries(), 1) : null;
        using var world = Open(options: new() { MaxSeriesPerDatabase = 210, DeletableSeries = 0, Placement = placement });
        foreach (var day in new[] { 0, 6, 12 })
        {
            WriteDays(world, day, 6);
            world.Cool();
        }

        Assert.Contains("more than 210 series", Ask(world, "DROP MEASUREMENT m"));
        Assert.Equal(360, world.Store.SeriesCount);
        Assert.Empty(Ask(world, "DELETE FROM m WHERE time < 10d"));
        Assert.Empty(Ask(world, "DROP MEASUREMENT m"));
        Assert.Equal(0, world.Store.SeriesCount);
    }

    [Fact]
    public void A_write_between_the_steps_of_giving_a_shard_away_ends_them()
    {
        using var world = Open(options: new() { Placement = new(new ShardingStrategy.BySeries(), 1) });
        var (store, now) = (world.Store, SeriesWorld.At(world.SealMs));
        WriteDays(world, 0, 10);
        world.Cool();
        Assert.True(store.BeginLetGo(0, Digest(), now));
        var cold = store.ColdSeriesOf(0).Single();

        world.Write("m,app=0,pod=0-0 v=2 5");

        Assert.False(store.ContinueLetGo(0, cold, now));
        Assert.Equal(cold.Length, store.SeriesCount);
        Assert.True(store.LetGo(0, Digest(), now));
        Assert.Equal(0, store.SeriesCount);

        ulong Digest() => world.Digest(0).Values.Aggregate(0ul, (sum, window) => sum + window);
    }

    [Fact]
    public void A_shortened_policy_frees_cold_and_unsealed_series_at_once()
    {
        using var world = Open();
        WriteDays(world, 0, 50);
        world.Cool();
        WriteDays(world, 50, 10);

        Assert.Empty(Ask(world, "ALTER RETENTION POLICY autogen ON db DURATION 7d"));
        Expire(world, 100);
        Assert.Equal(0, world.Store.SeriesCount);
        world.Seal();
        Assert.Equal((1, 2), (FormatOf(world), CountPairs(world))); // the catalog and the watermark
    }

    [Fact]
    public void A_reader_finds_the_series_that_leave_memory_and_return_while_it_is_open()
    {
        using var world = Open();
        WriteDays(world, 0, 10);
        using var early = world.Store.Read();
        var shown = SeriesWorld.Show(early);
        world.Cool();
        using var late = world.Store.Read();
        world.Write($"m,app=0,pod=0-0 v=5 {3 * Day}");

        Assert.All([early, late], reader => Assert.Equal(shown, SeriesWorld.Show(reader)));
        world.Cool();
        Assert.All([early, late], reader => Assert.Equal((shown, 200), (SeriesWorld.Show(reader), reader.AllSeries().Count())));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Readers_on_another_thread_see_each_series_once_while_series_leave_memory_and_return()
    {
        using var world = Open();
        WriteDays(world, 0, 5);
        var rounds = Soak.Share(60, 3000);
        var writer = Task.Run(() =>
        {
            for (var round = 0; round < rounds; round++)
            {
                WriteDays(world, round % 3, 3 - (round % 3));
                world.Cool();
            }
        }, TestContext.Current.CancellationToken);

        while (!writer.IsCompleted)
        {
            using var reader = world.Store.Read();
            var measurement = reader.Find(PolicyOf(world), "m")!.Value;
            Assert.Equal(100, reader.Select(measurement).Count);
            Assert.Equal(100, reader.AllSeries().Count());
            Assert.Equal(100, reader.Finder.ByName(measurement, null).Count());
            Assert.Equal(100, reader.TagValues(measurement, "pod", TestContext.Current.CancellationToken).Count);
            await Task.Yield();
        }

        await writer;
    }

    [Fact]
    public void Cold_series_get_shards_when_a_node_joins_and_are_copied_to_a_peer()
    {
        using SeriesWorld source = Open(), target = Open(options: new() { Placement = Placements[1] });
        WriteDays(source, 0, 30);
        source.Cool();

        Assert.Null(source.Store.Place(Placements[1]!, SeriesWorld.At(5)));
        source.Store.Commit();
        new StoreSession(target, source).Finish();

        Assert.Equal(StoreSession.Digests(source), StoreSession.Digests(target));
        Assert.EndsWith(" 1200", Ask(target, "SELECT count(v) FROM m"));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_store_with_cold_series_answers_as_one_without() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Compare(seed)).Check(Seeded.Config.WithMaxTest(Soak.Share(12, 500)));

    private static bool Compare(ulong seed)
    {
        var (random, options) = (new Prng(seed), new TimeSeriesOptions { Placement = Placements[seed % 3] });
        using SeriesWorld plain = Open(cools: false, options), cold = Open(options: options with { SealBatchBytes = 100 });
        cold.Ordered.FlushesByItself = () => random.Chance(0.2);
        for (var step = 0; step < 50; step++)
        {
            Array.ForEach([plain, cold], NextChange(random));
            Disturb(cold, random);
            var (from, value) = (TimeOf(random), Values[random.Below(Values.Length)]);
            var times = new TimeBounds(from, from + (random.Below(60) * Hour));
            Assert.Equal(Describe(plain, times, value), Describe(cold, times, value));
        }

        return true;
    }

    private static long TimeOf(Prng random) => (random.Below(240) - 48) * Hour;

    private static Action<SeriesWorld> NextChange(Prng random)
    {
        string[] keys = ["m,pod=", "m,app=x,pod=", "m,app=", "n,pod="];
        string[] points = [.. Enumerable.Range(0, 1 + random.Below(6)).Select(_ =>
            $"{keys[random.Below(4)]}{Values[random.Below(Values.Length)]} v={random.Below(99)} {TimeOf(random) / Day * Day}")];
        var (time, version) = (TimeOf(random), SeriesWorld.At(random.Below(70)).Packed);
        return random.Below(40) switch
        {
            0 => world => Assert.Empty(Ask(world, "DROP DATABASE db; CREATE DATABASE db")),
            1 => world => Assert.Empty(Ask(world, "DROP MEASUREMENT n")),
            2 or 3 => world => Assert.Empty(Ask(world, "DROP SERIES WHERE pod = 'a' OR app = 'ab'")),
            4 or 5 or 6 => world => Assert.Empty(Ask(world, $"DELETE FROM m WHERE time >= {time} AND time < {time + (2 * Day)}")),
            _ => world => world.Merge(version, points),
        };
    }

    private static void Disturb(SeriesWorld world, Prng random)
    {
        switch (random.Below(8))
        {
            case 0:
                world.Cool();
                break;
            case 1 or 2 or 3:
                world.RunSeal();
                world.BeginSeal();
                break;
            case 4:
                (random.Chance(0.5) ? world.Sealing : null)?.Run();
                world.Crash(random, (CrashMode)random.Below(3));
                world.Start();
                break;
        }
    }

    private static string Describe(SeriesWorld world, TimeBounds times, string value)
    {
        var when = $"time >= {times.FirstNs} AND time <= {times.LastNs}";
        string[] conditions = ["", $"WHERE {when}", "WHERE pod = 'ab'", $"WHERE app = 'x' AND pod = 'a' AND {when}", "WHERE pod =~ /a/"];
        string[] statements =
        [
            "SELECT * FROM m, n #", "SELECT sum(v) FROM /./ # GROUP BY * SLIMIT 3", "SHOW SERIES #", "SHOW MEASUREMENTS #",
            "SHOW TAG KEYS #", "SHOW TAG VALUES WITH KEY =~ /p/ #", "SHOW TAG VALUES CARDINALITY WITH KEY = pod #",
        ];
        var answers = Ask(world, string.Join(';', statements.SelectMany(text => conditions.Select(where => text.Replace("#", where)))));
        Assert.DoesNotContain("error", answers);
        byte[] key = [1, 0, (byte)'m', .. TagReader.KeyOf([new("app", value)])[2..]];
        var request = new ExportRequest(world.Store.Placement, 1, long.MinValue, times.LastNs, new(new("db", "autogen", key), 0));
        var (records, _) = ShardExport.Read(world.Store, request, default);
        var exported = string.Concat(records.Select(record => Convert.ToHexString(record.Item1)));
        return $"{world.Store.SeriesCount}\n{answers}\n{exported}\n{(world.Store.Placement is null ? "" : StoreSession.Digests(world))}";
    }

    private static SeriesWorld Open(bool cools = true, TimeSeriesOptions? options = null)
    {
        var world = new SeriesWorld { Options = options ?? new(), SealMs = 100 * DayMs };
        world.Options = cools ? world.Options : world.Options with { ColdAfterNs = long.MaxValue };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        return world;
    }

    /// <summary>Each day has 20 series of its own, with two points each.</summary>
    private static void WriteDays(SeriesWorld world, int first, int count) => Assert.Equal(0, world.Write(
    [
        .. from day in Enumerable.Range(first, count)
           from point in Enumerable.Range(0, 40)
           select $"m,app={point % 2},pod={day}-{point % 20} v=1 {(day * Day) + (point / 20 * Hour)}",
    ]).Refused);

    private static void Expire(SeriesWorld world, int day)
    {
        world.Store.Expire(SeriesWorld.At(day * DayMs));
        world.Store.Commit();
        world.Cool();
    }

    private static string On(int day) => $"time >= {day}d AND time < {day + 1}d";

    private static Policy PolicyOf(SeriesWorld world) => world.Store.Find(SeriesWorld.Database, "", out _)!;

    private static int InMemory(SeriesWorld world) => PolicyOf(world).LiveSeries;

    private static int FormatOf(SeriesWorld world)
    {
        var value = new ByteWriter();
        world.Ordered.TryGet("A"u8, value);
        return value.Written[1]; // The first byte says that blocks are in partitions.
    }

    private static int CountPairs(SeriesWorld world)
    {
        using var cursor = world.Ordered.Scan([], []);
        return Enumerable.Range(0, int.MaxValue).First(_ => !cursor.MoveNext());
    }

    private static string Ask(SeriesWorld world, string query)
    {
        var engine = new QueryEngine(
            world.Store, change => Task.FromResult(world.Change(change)), new FakePointHost(), new(),
            TimeProvider.System, OneNode.Links(TimeProvider.System).Gatherer);
        var results = engine.RunAsync(AskedStore.Parse(query), new() { Database = SeriesWorld.Database });
        return string.Join('\n', AskedStore.Lines(results.ToBlockingEnumerable(), exactly: true));
    }
}
