using System.Text;
using Trefoil.Assertions.Store;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Storage.Ordered;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Store;

public sealed class PurgeRangesTests
{
    /// <summary>They have no repetition, so compression leaves them as they are.</summary>
    private const string Name = "Xq7Lw2Zk9Vb4Ny6T", Secret = "mC1gP0sEoA5uKiB7";

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Removed_claims_leave_every_file_while_most_tables_stay(bool areDropped, bool isCompact)
    {
        using var directory = new RocksDirectory();
        var rocks = (RocksStore)directory.Open(new() { WriteBufferBytes = 4 << 20, SmallTableBytes = 64 << 10 });
        using var store = ((StoreOpenResult.Opened)AssertionStore.Open(new MemoryDisk(), LogDirectory, rocks, new())).Store;
        if (isCompact)
        {
            store.Migrate();
        }

        var first = Claim($"s/5{Name}", "p", Secret, 1);
        Record.Claim[] removed = [first, Claim($"s/5{Name}", "p", "other", 2, first.Id)];
        Post(store, [.. removed, .. Enumerable.Range(0, 40_000).Select(i => Claim($"s/{i}", "p", $"{i}", 3))]);
        Assert.True(Purge(rocks, ranges: null));
        var before = rocks.LiveTables();
        Assert.InRange(FilesWithContent(directory).Count(), 3, 10);

        if (areDropped)
        {
            store.Drop(new([.. removed.Select(claim => claim.Id)], store.LastArrival));
        }

        Post(store, [.. removed.Select(claim => new Record.Redaction(claim.Id, At(4)))]);

        Assert.True(Purge(rocks, store.Unpurged.Take()));
        Assert.Empty(FilesWithContent(directory));
        Assert.InRange(before.Except(rocks.LiveTables()).Count(), 1, before.Count / 4);
    }

    [Fact]
    public void A_start_with_a_removal_that_was_not_purged_purges_everything()
    {
        using var world = Open();
        var claim = Claim("a", "p", "v", 1);
        world.Post(claim);
        world.Store.Drop(new([claim.Id], world.Store.LastArrival));
        world.Store.Flush();

        world.Crash(new(1), CrashMode.LoseAll);
        world.Start();

        Assert.Null(world.Store.Unpurged.Take());
    }

    private static void Post(AssertionStore store, Record[] records)
    {
        Array.ForEach(records, record => store.Stage(record));
        store.Commit();
        while (store.Contested.Through < store.LastArrival)
        {
            store.Contested.Step(store.Counts.Claims);
        }
    }

    private static bool Purge(RocksStore rocks, List<KeyRange>? ranges)
    {
        var mark = new OrderedBatch();
        new Removed(0, 0).MarkPurged(mark);
        return rocks.TryPurge(mark, ranges, TestContext.Current.CancellationToken);
    }

    private static IEnumerable<string> FilesWithContent(RocksDirectory directory) =>
        from file in Directory.GetFiles(directory.Path)
        let text = File.ReadAllText(file, Encoding.Latin1)
        where new[] { Name[4..], Secret, Convert.ToHexString(Encoding.ASCII.GetBytes(Name)) }.Any(text.Contains)
        select file;
}
