using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>Records that the archive lacks, in a shard of two members.</summary>
public sealed class HeldKeysTests
{
    private readonly FakeClock _clock = new();
    private readonly ScriptedCluster[] _views = [ViewOf(0), ViewOf(1)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replica_gives_what_a_primary_that_began_with_a_full_copy_lacks(bool isHeld)
    {
        var (disk, cluster) = (new MemoryDisk(), _views[0].Topology.ClusterId);
        var hold = new WalHold(disk, KeyStorageOptions.LogDirectory, _clock);
        using var old = Copy.Open(
            disk, _clock, backlogBytes: 8192, cluster: _views[0], adjust: options => options with { Hold = hold });
        using var fresh = Copy.Open(new MemoryDisk(), _clock, cluster: _views[1]);
        using var link = new KeyLink(old, fresh);
        using var backup = new StoredKeys();
        old.Lead(cluster, 1);
        await backup.ArchiveAsync(link.Model);
        await link.Model.ExportAsync(backup, Token);
        hold.Report(archive: 1, isHeld ? old.Log.LastLsn : ulong.MaxValue);
        WriteAndTrim(old);
        Assert.Equal(isHeld, old.Log.FirstReadableLsn < old.Log.FirstWrittenLsn);

        var last = old.Log.LastLsn;
        fresh.Log.Reset(last, last, old.Log.History);
        Array.ForEach(_views, view => view.Promote(1));
        fresh.Lead(cluster, 2);
        old.Log.Follow();
        old.Log.AppendShipped(last + 1, EpochRecord.Of(cluster, 2));
        old.Log.CommitAll();
        _clock.Advance(TimeSpan.FromMilliseconds(1));
        await backup.ArchiveAsync(link.Model);

        Assert.Equal(isHeld ? 0 : 1, backup.Gaps.Count);
        Assert.Equal(isHeld, old.Contents() == await LoneKeys.RestoredAsync(backup, old.Server.NowMs));
    }

    [Fact]
    public async Task The_archive_is_not_through_a_restart_before_it_has_all_earlier_records()
    {
        using var source = new LoneKeys();
        var cursor = (await source.Link.Model.ReadChangesAsync(default, Token)).Cursor;
        var value = new string('v', 1 << 20);
        var times = Enumerable.Range(0, 10).Select(_ => source.Do("SET", "key", value)).ToArray();
        source.Restart();

        var first = await source.Link.Model.ReadChangesAsync(cursor, Token);

        Assert.True(first.HasMore);
        Assert.InRange(first.ThroughMs, 0, times[^1] - 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Records_that_a_restarted_replica_catches_up_on_have_no_exact_times(bool isShipped)
    {
        var timeline = new LogTimeline(_clock, lastLsn: 5);
        var startMs = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        _clock.Advance(TimeSpan.FromMilliseconds(1));
        timeline.Written(9, isShipped);

        Assert.Equal(isShipped ? startMs : 0, timeline.KnownSinceMs(new(NodeId.None, LogStart.After, Lsn: 7)));
    }

    private static ScriptedCluster ViewOf(int self)
    {
        var view = new ScriptedCluster(2) { SelfIndex = self }.Upgraded();
        view.Assign(0, 0, HashSlot.Count - 1);
        view.Follow(1, 0);
        view.Join(1);
        return view;
    }

    private void WriteAndTrim(Copy primary)
    {
        for (var i = 0; i < 100; i++)
        {
            _clock.Advance(TimeSpan.FromMilliseconds(1));
            primary.Session.Call("RPUSH", "list", new string('e', 1000));
            primary.Server.Member.CommitLog();
        }

        primary.Log.SnapshotBegins();
        primary.Log.SnapshotSaved();
        primary.Pump();
    }
}
