using FsCheck;
using FsCheck.Fluent;
using Trefoil.Assertions.Export;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Unit.Storage.Ordered;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Store;

/// <summary>Format 3 of the store, and the migration to it.</summary>
public sealed class CompactLayoutTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_migration_among_writes_drops_and_crashes_changes_no_answer() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), Migrate).Check(Seeded.Config.WithMaxTest(Soak.Times(15, 2000)));

    [Fact]
    public void Ids_that_start_alike_keep_their_own_arrivals()
    {
        using var world = Open();
        var claims = Array.ConvertAll<int, Record.Claim>([5, 3, 9, 1], last => Claim("a", "p", $"{last}", 1) with
        {
            Id = AssertionId.Read([.. new byte[AssertionId.Size - 1], (byte)last]),
        });
        Record[] records = [.. claims, new Record.Redaction(claims[2].Id, At(2)), new Record.Redaction(claims[1].Id, At(2))];
        world.Post(records);

        using var reader = world.Store.Read();
        Assert.Equal(records.Select((record, i) => new Arrival((ulong)i + 1, record.Key)), reader.ArrivedAfter(0, 9));
    }

    [Fact]
    public void An_erased_claim_takes_less_than_90_bytes_and_no_row_that_a_scan_of_claims_reads()
    {
        const int Claims = 20_000;
        using var directory = new RocksDirectory();
        var rocks = (RocksStore)directory.Open(new());
        var opened = (StoreOpenResult.Opened)AssertionStore.Open(new MemoryDisk(), LogDirectory, rocks, new());
        using var store = opened.Store;
        store.Migrate();
        var claims = Enumerable.Range(0, Claims).Select(i => Claim($"s/{i}", "p", $"{i}", 1_800_000_000_000 + i)).ToList();
        claims.ForEach(claim => store.Stage(claim));
        store.Commit();
        claims.ForEach(claim => store.Stage(new Record.Redaction(claim.Id, At(claim.Ingested.PhysicalMs + 999_999))));
        store.Commit();
        store.Flush();
        rocks.Compact();

        Assert.InRange(rocks.LiveBytes / Claims, AssertionId.Size, 89);
        Assert.Equal("aem", TablesOf(rocks));
    }

    [Fact]
    public void A_store_stays_in_the_format_of_the_last_release_until_it_is_told_to_migrate()
    {
        using var world = OpenPlain();
        var claim = Claim("a", "p", "v", 1);
        world.Post(claim, new Record.Redaction(claim.Id, At(2)));
        Assert.Equal((2, "aimr"), (FormatOf(world.Ordered), TablesOf(world.Ordered)));

        world.Store.Migrate();

        Assert.Equal((3, "aem"), (FormatOf(world.Ordered), TablesOf(world.Ordered)));
    }

    [Fact]
    public void The_filter_of_ids_knows_every_stored_id_while_it_grows_and_few_others()
    {
        var store = new MemoryOrderedStore();
        var filter = new IdFilter(store, mostBytes: 1 << 20);
        List<AssertionId> stored = [];
        for (var commit = 0; commit < 60; commit++)
        {
            var batch = new OrderedBatch();
            foreach (var id in Ids($"{commit}", 50))
            {
                filter.Add(id);
                batch.Put(StoreKeys.Id(new(), id, isErased: stored.Count % 3 == 0), [0]);
                stored.Add(id);
            }

            store.Write(batch);
            filter.Fill(50, new(stored.Count, stored.Count, 0));
            Assert.True(stored.TrueForAll(filter.MayContain));
        }

        Assert.InRange(Ids("new", 1000).Count(filter.MayContain), 0, 40);

        // After a start, one commit of 50 records pays for all 3000 ids.
        filter = new IdFilter(store, mostBytes: 1 << 20);
        filter.Fill(50, new(stored.Count, stored.Count, 0));
        Assert.True(stored.TrueForAll(filter.MayContain));
        Assert.InRange(Ids("new", 1000).Count(filter.MayContain), 0, 40);

        static IEnumerable<AssertionId> Ids(string name, int count) =>
            Enumerable.Range(0, count).Select(i => Claim("a", name, $"{i}", 1).Id);
    }

    /// <summary>One store stays in format 2. It is the model for the other.</summary>
    private static bool Migrate(ulong seed)
    {
        var random = new Prng(seed);
        var (history, map) = (new RecordHistory(random, claims: 60), SyncWorld.Map(2, 3, "a/b"));
        using var plain = OpenPlain();
        using var world = OpenPlain();
        plain.Store.Follow(map);
        world.Store.Follow(map);
        world.Ordered.FlushesByItself = () => random.Chance(0.3);
        Post(500);
        var steps = 0;
        for (; steps < 12 || !world.Store.IsMigrated; steps++)
        {
            world.Store.Migrate();
            Assert.True(steps > 0 || !world.Store.IsMigrated);
            Post(random.Below(40));
            if (random.Chance(0.3))
            {
                var drop = new StrayDrop([history.Next().Id], world.Store.LastArrival);
                plain.Store.Drop(drop);
                world.Store.Drop(drop);
            }

            if (random.Chance(0.3))
            {
                world.Crash(random, (CrashMode)random.Below(3));
                world.Start();
                world.Store.Follow(map);
            }

            var from = (ulong)random.Below((int)world.Store.LastArrival);
            Assert.Equal(Answers(plain, from), Answers(world, from));
            Assert.Equal(SyncWorld.Actual(plain.Store, map), SyncWorld.Actual(world.Store, map));
        }

        using var rows = world.Ordered.Scan([StoreKeys.Arrivals], [StoreKeys.Arrivals + 1]);
        while (rows.MoveNext())
        {
            Assert.True(StoreKeys.IsRun(rows.Key));
        }

        return true;

        void Post(int count)
        {
            Record[] records = [.. Enumerable.Range(0, count).Select(_ => random.Chance(0.05) ? Redaction() : history.Next())];
            Assert.Equal(plain.Post(records), world.Post(records));
        }

        Record Redaction() => new Record.Redaction(history.Next().Id, At(1 + random.Below(20)));
    }

    /// <summary>What feeds, lookups, backups and the archive read.</summary>
    private static List<object> Answers(StoreWorld world, ulong from)
    {
        using var reader = world.Store.Read();
        using var snapshot = world.Ordered.Snapshot();
        var arrivals = reader.ArrivedAfter(0, int.MaxValue);
        var head = ArrivalScan.Head(snapshot, from);
        var archived = new ArrivalScan(snapshot, 99).Read(new(default, ScanKind.Arrivals, head, 1 << 20));
        List<object> answers = [world.Store.Counts, .. arrivals, .. reader.ArrivedAfter(from, 9), Hex(head), Hex(archived)];
        answers.AddRange(arrivals.Select(arrival => arrival.Key.Id).Distinct().SelectMany(reader.RecordsOf));
        reader.VisitClaims(null, null, Note, CancellationToken.None);
        foreach (var kind in Enum.GetValues<ScanKind>().Where(kind => kind != ScanKind.Arrivals))
        {
            using var scan = new StoreScan(snapshot, new(default, kind, default, 1 << 20));
            answers.Add(Hex(scan.Read()));
        }

        return answers;

        bool Note(AssertionId id)
        {
            answers.Add(id);
            return true;
        }

        static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(bytes.Span);
    }

    private static int FormatOf(MemoryOrderedStore store)
    {
        var value = new ByteWriter();
        store.TryGet([StoreKeys.Meta], value);
        return value.Written[0];
    }

    private static string TablesOf(IOrderedReader store)
    {
        SortedSet<char> tables = [];
        using var rows = store.Scan([], []);
        while (rows.MoveNext())
        {
            tables.Add((char)rows.Key[0]);
        }

        return string.Concat(tables);
    }
}
