using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Sync;
using Xunit;

namespace Trefoil.Unit.Backup.Points;

/// <summary>A held WAL gives the same records as the backlog did.</summary>
public sealed class LoggedChangesTests
{
    private static readonly ShardPlacement One = new(new ShardingStrategy.BySeries(), 1);

    private readonly FakeClock _clock = new();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Writes_and_deletions_outlast_flushes_a_restart_and_their_database(bool isClustered, bool stopsCleanly)
    {
        using var world = SeriesWorld.Open(isClustered ? One : null);
        var (hold, start) = Hold(world);
        for (var i = 1; i <= 40; i++)
        {
            world.Write($"cpu,host=h{i % 3} v={i}.5,s=text {i}");
        }

        world.Seal();
        world.Change(new StoreChange.Delete(SeriesWorld.Database, SeriesSelector.Measurement("cpu"), 5, 9));
        world.Write("disk n=1i 7");
        world.Change(new StoreChange.DropDatabase(SeriesWorld.Database));
        var expected = world.Store.Backlog!.Read(start)!;
        world.Restart(stopsCleanly);

        var page = new LoggedChanges(hold).Read(start, expected.Lsn)!;

        Assert.InRange(expected.Records.Count, 43, 50);
        Assert.Equal(expected.Records, page.Records);
        Assert.Equal((expected.Lsn, hold.SinceMs), (page.Lsn, page.LostUntilMs));
        Assert.Null(world.Store.Find(SeriesWorld.Database, "", out _));
    }

    [Fact]
    public void Copied_groups_keep_each_value_with_its_version()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        using var restored = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, "m,host=a f=1.5,s=text,b=true 1", "m,host=a f=2,i=7i 2", "n v=1 3");
        source.Merge(2 << 16, "m,host=a f=0.25 2", "m,host=a s=more 4");
        var (hold, start) = Hold(receiver);
        new StoreSession(receiver, source).Finish();
        var expected = receiver.Store.Backlog!.Read(start)!;
        receiver.Restart();
        receiver.Seal();

        var records = new LoggedChanges(hold).Read(start, expected.Lsn)!.Records;

        Assert.Equal(expected.Records, records);
        foreach (var points in records.Select(record => ChangeRecord.TryRead(record)!.Points!))
        {
            var batch = new PointBatch();
            Assert.True(batch.TryLoad(points.Points.Span));
            restored.Store.Merge(points.Database, points.Policy, batch, points.Version);
        }

        restored.Store.Commit();
        Assert.Equal(StoreSession.Digests(source), StoreSession.Digests(restored));
        Assert.Equal(StoreSession.Digests(source), StoreSession.Digests(receiver));
    }

    [Fact]
    public void A_page_claims_no_time_after_its_last_record_and_none_passes_what_is_gone()
    {
        using var world = SeriesWorld.Open();
        var (hold, start) = Hold(world);
        var firstMs = hold.NowMs;
        world.Write("m v=1 1");
        world.Seal();
        _clock.Advance(TimeSpan.FromMinutes(1));
        world.Write("m v=2 2");
        var (changes, end) = (new LoggedChanges(hold), world.Store.Backlog!.Read(null)!.Lsn);

        Assert.Equal(firstMs - 1, changes.Read(start, start + 1)!.ThroughMs);
        Assert.Null(changes.Read(start - 1, end)); // It was written before the hold.
        hold.GiveWay();
        Assert.Null(changes.Read(start, end));
    }

    private (WalHold Hold, ulong Lsn) Hold(SeriesWorld world)
    {
        var hold = new WalHold(world.Disk, SeriesWorld.LogDirectory, _clock);
        world.Options = world.Options with { Hold = hold };
        world.Restart();
        world.Store.Backlog = new ChangeBacklog(_clock);
        var lsn = world.Store.StartBacklog().Read(null)!.Lsn;
        hold.Report(archive: 1, lsn);
        return (hold, lsn);
    }
}
