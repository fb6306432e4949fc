using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Assertions.Store;
using Trefoil.Unit.Testing;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>The trees say what the store holds, whatever came, in whatever order, while ranges split and merge.</summary>
public class RangeTreeTests
{
    private static readonly MetaRange[] Maps =
        [SyncWorld.Map(1, 1), SyncWorld.Map(2, 2), SyncWorld.Map(2, 3, "a/b"), SyncWorld.Map(2, 4, "a-b", "a/b/c"), SyncWorld.Map(2, 5, "a/b"), SyncWorld.Map(3, 6, "b")];

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Trees_hold_exactly_the_records_of_their_ranges() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        using var world = StoreWorld.Open();
        var (history, model, map) = (new RecordHistory(random), new RecordModel(), Maps[0]);
        world.Store.Follow(map);
        for (var i = 0; i < 40; i++)
        {
            var record = history.Next();
            model.Add(record);
            world.Store.Stage(record);
            switch (random.Below(10))
            {
                case < 4:
                    world.Store.Commit();
                    break;
                case 4:
                    // What is staged is not in the store yet, and counts once it is.
                    world.Store.Follow(map = Maps[random.Below(Maps.Length)]);
                    break;
                case 5:
                    world.Store.Commit();
                    world.Crash(random, (CrashMode)random.Below(3));
                    world.Start();
                    world.Store.Follow(map);
                    break;
                case 6:
                    world.Store.Ranges.Follow(map = Maps[random.Below(Maps.Length)]); // It is counted later.
                    break;
            }
        }

        world.Store.Commit();
        world.Store.Ranges.Build();
        Assert.Equal(SyncWorld.Expected(model, map), SyncWorld.Actual(world.Store, map));
        return true;
    }).Check(Seeded.Config.WithMaxTest(Soak.Times(100, 10_000)));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_start_needs_no_walk_thanks_to_saved_trees(bool crashes)
    {
        using var world = StoreWorld.Open();
        var (random, model, map) = (new Prng(1), new RecordModel(), Maps[2]);
        var history = new RecordHistory(random);
        world.Store.Follow(map);
        for (var round = 0; round < 20; round++)
        {
            foreach (var i in Enumerable.Range(0, 7))
            {
                Record[] records = [history.Next(), Claim($"a/{round}/{i}", "p", "v", i)];
                Array.ForEach(records, record => model.Add(record));
                world.Post(records);
                if (i == 4)
                {
                    world.Store.Flush();
                }
            }

            if (!crashes)
            {
                world.Store.Close();
            }

            world.Crash(random, CrashMode.LoseAll);
            world.Start();
            world.Store.Ranges.Follow(map);
            Assert.False(world.Store.Ranges.IsWaiting);
            world.Store.Ranges.Build();
            Assert.Equal(SyncWorld.Expected(model, map), SyncWorld.Actual(world.Store, map));
        }

        Assert.Contains(map.Ranges, range => world.Store.Ranges.SizeOf(range.Id)!.Middle is not null);
        Assert.True(world.Ordered.Contains([StoreKeys.Trees, 0, 0, 0, 0, 0]));
    }

    [Fact]
    public void The_trees_from_before_a_split_stay_saved_until_its_halves_are_counted()
    {
        using var world = StoreWorld.Open();
        var (random, model, whole, split) = (new Prng(1), new RecordModel(), Maps[1], Maps[2]);
        var history = new RecordHistory(random);
        world.Store.Follow(whole);
        Post(20);

        world.Store.Ranges.Follow(split);
        Post(60);
        AssertSaved(whole);

        world.Store.Follow(split);
        Post(5);
        AssertSaved(split);

        void Post(int count)
        {
            for (var i = 0; i < count; i++)
            {
                Record[] records = [history.Next(), Claim($"a/{(char)('a' + (i % 3))}", "p", $"{count}/{i}", i)];
                Array.ForEach(records, record => model.Add(record));
                world.Post(records);
            }
        }

        void AssertSaved(MetaRange map)
        {
            world.Store.Flush();
            world.Crash(random, CrashMode.LoseAll);
            world.Start();
            world.Store.Ranges.Follow(map);
            Assert.False(world.Store.Ranges.IsWaiting);
            Assert.Equal(SyncWorld.Expected(model, map), SyncWorld.Actual(world.Store, map));
        }
    }

    [Fact]
    public void Saved_trees_that_are_damaged_are_built_again()
    {
        using var world = StoreWorld.Open();
        var model = new RecordModel();
        world.Store.Follow(Maps[1]);
        Record[] claims = [.. Enumerable.Range(0, 20).Select(i => Claim($"a/{i}", "p", "v", i))];
        Array.ForEach(claims, claim => model.Add(claim));
        world.Post(claims);
        var batch = new OrderedBatch();
        batch.Put([StoreKeys.Trees, 1, 0, 0, 0, 1], [1, 2, 3]);
        world.Ordered.Write(batch);
        world.Store.Flush();
        world.Crash(new Prng(1), CrashMode.LoseAll);
        world.Start();

        world.Store.Ranges.Follow(Maps[1]);
        Assert.True(world.Store.Ranges.IsWaiting);
        world.Store.Ranges.Build();
        Assert.Equal(SyncWorld.Expected(model, Maps[1]), SyncWorld.Actual(world.Store, Maps[1]));
    }

    [Fact]
    public void What_is_committed_while_a_tree_is_built_is_counted_once()
    {
        var model = new RecordModel();
        var claims = Enumerable.Range(0, 20).Select(i => Claim($"a/{i}", "p", "v", i)).ToList();
        var ordered = new InterruptedStore();
        using var store = ((StoreOpenResult.Opened)AssertionStore.Open(new MemoryDisk(), LogDirectory, ordered, Small)).Store;
        Post(claims[..10]);
        ordered.Interruption = () => Post([.. claims[5..], Vote(claims[0].Id, 1, 1, 30), new Record.Redaction(claims[1].Id, At(31))]);

        store.Ranges.Follow(Maps[1]);
        Assert.True(store.Ranges.IsWaiting);
        store.Ranges.Build();

        Assert.False(store.Ranges.IsWaiting);
        Assert.Equal(22, store.Counts.Records);
        Assert.Equal(SyncWorld.Expected(model, Maps[1]), SyncWorld.Actual(store, Maps[1]));

        void Post(IEnumerable<Record> records)
        {
            foreach (var record in records)
            {
                model.Add(record);
                store.Stage(record);
            }

            store.Commit();
        }
    }

    /// <summary>Else the range would be "still being counted" until the node is restarted.</summary>
    [Fact]
    public void A_walk_that_a_failing_store_broke_off_begins_again_and_counts_nothing_twice()
    {
        var ordered = new InterruptedStore();
        using var store = ((StoreOpenResult.Opened)AssertionStore.Open(new MemoryDisk(), LogDirectory, ordered, Small)).Store;
        store.Ranges.Follow(Maps[0]);
        ordered.Interruption = () =>
        {
            store.Stage(Claim("a", "p", "v", 1));
            store.Commit();
            throw new IOException("a bad block");
        };

        Assert.Throws<IOException>(store.Ranges.Build);

        Assert.True(store.Ranges.IsWaiting);
        store.Ranges.Build();
        Assert.Equal(1, store.Ranges.SizeOf(1)!.Records);
    }

    [Fact]
    public void The_middle_of_a_range_cuts_its_bytes_in_two_halves()
    {
        using var world = StoreWorld.Open();
        var random = new Prng(3);
        var map = SyncWorld.Map(1, 1);
        world.Store.Follow(map);
        for (var i = 0; i < 3000; i++)
        {
            // Most bytes are at the end of the alphabet.
            var letter = (char)('a' + Math.Max(random.Below(26), random.Below(26)));
            world.Store.Stage(Claim($"{letter}/{random.Below(100)}", "p", new string('x', letter), i));
        }

        world.Store.Commit();
        var size = world.Store.Ranges.SizeOf(1)!;
        var cut = SyncWorld.Map(1, 2, Encoding.UTF8.GetString(size.Middle!.Value.Span));
        world.Store.Follow(cut);
        var (left, right) = (world.Store.Ranges.SizeOf(1)!, world.Store.Ranges.SizeOf(2)!);

        Assert.Equal((size.Records, size.Bytes), (left.Records + right.Records, left.Bytes + right.Bytes));
        Assert.InRange(left.Bytes / (double)size.Bytes, 0.42, 0.58);
        world.Store.Follow(map);
        Assert.Equal((size.Records, size.Bytes), (world.Store.Ranges.SizeOf(1)!.Records, world.Store.Ranges.SizeOf(1)!.Bytes));
    }

    [Fact]
    public void One_subject_has_no_middle()
    {
        using var world = StoreWorld.Open();
        world.Store.Follow(SyncWorld.Map(1, 1));
        Assert.Null(world.Store.Ranges.SizeOf(1)!.Middle);
        world.Post([.. Enumerable.Range(0, 100).Select(i => Claim("a", "p", $"{i}", i))]);

        Assert.Null(world.Store.Ranges.SizeOf(1)!.Middle);
        Assert.Null(world.Store.Ranges.SizeOf(2));
    }
}
