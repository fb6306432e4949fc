using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>A former primary undoes the tail of its log, from its own files.</summary>
public sealed class RewindTests
{
    private static readonly ClusterId Cluster = new(7, 7);

    [Fact]
    public void After_any_commands_the_keys_are_what_they_were_also_after_a_restart()
    {
        for (var seed = 1UL; seed <= 40; seed++)
        {
            var (random, disk) = (new Prng(seed), new MemoryDisk());
            using var copy = Diverged(disk, random, tail: 1 + random.Below(seed % 2 == 0 ? 10 : 400), out var before, seed % 3 > 0);

            Assert.True(Rewind(copy, before.Lsn));
            Assert.Equal(before, StateOf(copy));

            copy.Lead(Cluster, 3);
            Change(copy, random, 50);
            copy.Pump();
            disk.Crash(random, CrashMode.LoseAll);
            using var again = Copy.Open(disk);
            Assert.Equal(StateOf(copy), StateOf(again));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_crash_at_any_call_of_the_disk_keeps_every_shared_record(bool isWithinGroup)
    {
        var (cut, uncut) = (0, 0);
        foreach (var mode in Enum.GetValues<CrashMode>())
        {
            for (var (call, isReached) = (0, true); isReached; call++)
            {
                var (random, disk) = (new Prng((ulong)mode), new MemoryDisk());
                using var copy = Diverged(disk, random, tail: 150, out var before, isWithinGroup, segmentBytes: 4000);
                var calls = disk.Calls;
                disk.FailAt(call, stays: true);
                _ = Record.Exception(() => Rewind(copy, before.Lsn));
                isReached = disk.Calls > calls + call;
                disk.Crash(new Prng((ulong)call), mode);

                using var again = Copy.Open(disk);
                Assert.DoesNotContain(WalCut.Name, disk.List(KeyStorageOptions.LogDirectory));
                (cut, uncut) = again.Log.LastLsn == before.Lsn ? (cut + 1, uncut) : (cut, uncut + 1);
                Assert.True(again.Log.LastLsn == before.Lsn || (isReached && Rewind(again, before.Lsn)));
                Assert.Equal(before, StateOf(again));
            }
        }

        Assert.True(cut >= 3 && uncut > 10, $"{cut} logs were cut and {uncut} were not");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void A_value_that_came_by_renames_and_copies_is_rebuilt_from_its_first_key(int hops)
    {
        using var copy = Leading(new MemoryDisk());
        copy.Session.Call("RPUSH", "{a}0", "first");
        for (var hop = 0; hop < hops; hop++)
        {
            copy.Session.Call(hop % 2 == 0 ? "RENAME" : "COPY", $"{{a}}{hop}", $"{{a}}{hop + 1}");
        }

        var before = StateOf(copy);
        copy.Session.Call("RPUSH", $"{{a}}{hops}", "tail");

        Assert.True(Rewind(copy, before.Lsn));
        Assert.Equal(before, StateOf(copy));
    }

    [Fact]
    public void Only_the_touched_keys_of_a_table_are_loaded_a_second_time()
    {
        using var copy = Copy.Open(new MemoryDisk(), adjust: options => options with { MemoryRoom = 400_000 });
        copy.Lead(Cluster, 1);
        for (var key = 0; key < 300; key++)
        {
            copy.Session.Call("SET", $"{{a}}{key}", new string('v', 1000));
            Assert.True(key != 150 || Save(copy));
        }

        var before = StateOf(copy);
        copy.Session.Call("DEL", "{a}7", "{a}207");

        Assert.True(Rewind(copy, before.Lsn));
        Assert.Equal(before, StateOf(copy));
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 1 end)")]
    public void A_tail_that_changes_whole_tables_is_undone(params string[] command)
    {
        using var copy = Leading(new MemoryDisk());
        Change(copy, new Prng(1), 200);
        var before = StateOf(copy);
        copy.Session.Call(command);
        Assert.True(copy.Log.LastLsn > before.Lsn);

        Assert.True(Rewind(copy, before.Lsn));
        Assert.Equal(before, StateOf(copy));
        Assert.Equal(0, copy.Keys.Table(Tables.Catalog).Count);
    }

    [Theory]
    [InlineData("saved", "its snapshot contains records")]
    [InlineData("unlogged", "appendonly is no")]
    [InlineData("full", "space")]
    [InlineData("damaged", "the files lack some changes")]
    public void A_rewind_that_is_impossible_changes_nothing_and_says_why(string obstacle, string said)
    {
        var (random, disk) = (new Prng(1), new MemoryDisk());
        using var copy = Copy.Open(disk, appendOnly: obstacle != "unlogged");
        copy.Lead(Cluster, 1);
        Change(copy, random, 500);
        copy.Keys.Table(0).SetString(""u8, "shared"u8, long.MaxValue);
        var shared = copy.Log.LastLsn;
        copy.Keys.Table(0).SetString(""u8, "in the same group"u8, long.MaxValue);
        Change(copy, random, 20);
        Assert.True(obstacle != "saved" || Save(copy));
        var before = StateOf(copy);
        disk.IsFull = obstacle == "full";
        if (obstacle == "damaged")
        {
            disk.FlipBit($"{KeyStorageOptions.LogDirectory}/{disk.List(KeyStorageOptions.LogDirectory)[0]}", 8 * 1000);
        }

        Assert.False(Rewind(copy, shared));
        Assert.Contains(said, ((IRecoverableLog)copy.Replica).Problem);
        Assert.Equal(before, StateOf(copy));
    }

    [Fact]
    public async Task An_automatic_snapshot_waits_until_its_records_are_acknowledged_and_gives_way_to_a_rewind()
    {
        var (random, disk) = (new Prng(1), new MemoryDisk());
        using var copy = Leading(disk);
        Change(copy, random, 100);
        var before = StateOf(copy);
        ((IRecoverableLog)copy.Replica).Keep(LogNeeds.None with { Acknowledged = before.Lsn });
        Change(copy, random, 20);
        copy.Pump();
        var syncs = disk.Syncs;
        Assert.True(copy.Storage.Snapshots.TryStart(isRewrite: true, out var saved, mayWait: true));
        Assert.True(SpinWait.SpinUntil(() => disk.Syncs > syncs, TimeSpan.FromSeconds(20)));

        Assert.True(Rewind(copy, before.Lsn));
        Assert.False(await saved);
        Assert.Equal(before, StateOf(copy));
        Assert.True(copy.Storage.Snapshots.TryStart(isRewrite: true, out saved, mayWait: true) && await saved);
    }

    [Theory]
    [InlineData(CrashMode.KeepAll)]
    [InlineData(CrashMode.LoseAll)]
    internal void The_commit_mark_outlives_the_segments_that_a_snapshot_covers(CrashMode crash)
    {
        var disk = new MemoryDisk();
        CommitMark mark;
        using (var copy = Copy.Open(disk))
        {
            copy.Lead(Cluster, 1);
            mark = CommitMark.Of(Cluster, new(1, 1), copy.Log.LastLsn);
            ((IRecoverableLog)copy.Replica).Keep(LogNeeds.None with { Commit = mark });
            copy.IsSyncDue = false;
            copy.Session.Call("SET", "fills a segment", new string('x', 30_000));
            copy.Pump();
            Assert.True(Save(copy));
            copy.Pump();
            Assert.Single(disk.List(KeyStorageOptions.LogDirectory));
            disk.Crash(new Prng(1), crash);
        }

        using var again = Copy.Open(disk);
        Assert.Equal(mark, again.Log.CommitMark);
    }

    [Fact]
    public void A_snapshot_that_has_lost_the_records_of_its_own_time_is_no_state_to_go_back_to()
    {
        var disk = new MemoryDisk();
        ulong shared;
        using (var copy = Leading(disk))
        {
            copy.Session.Call("SET", "{d}early", "1");
            copy.Pump();
            var path = $"{KeyStorageOptions.LogDirectory}/{disk.List(KeyStorageOptions.LogDirectory)[0]}";
            var shorter = disk.ReadAll(path);
            Task<bool> saved;
            lock (copy.Keys.Table(HashSlot.Of("{d}"u8)))
            {
                Assert.True(copy.Storage.Snapshots.TryStart(isRewrite: true, out saved));
                copy.Session.Call("SET", "{d}late", "1");
            }

            Assert.True(SpinWait.SpinUntil(() => saved.IsCompleted, TimeSpan.FromSeconds(20)));
            (shared, disk) = (copy.Log.LastLsn, disk.Clone());
            disk.Replace(path, shorter);
        }

        using var again = Copy.Open(disk);

        Assert.Equal(shared + 1, again.Log.LastLsn);
        Assert.False(Rewind(again, shared));
    }

    private static Copy Leading(MemoryDisk disk, int segmentBytes = 20_000)
    {
        var copy = Copy.Open(disk, adjust: options => options with { SegmentBytes = segmentBytes });
        copy.Lead(Cluster, 1);
        return copy;
    }

    /// <summary>A snapshot, records after it, and a tail that ends with an epoch of its own.</summary>
    private static Copy Diverged(
        MemoryDisk disk, Prng random, int tail, out (ulong Lsn, string Keys, string Epochs) shared, bool isWithinGroup,
        int segmentBytes = 20_000)
    {
        var copy = Leading(disk, segmentBytes);
        Change(copy, random, 200);
        Assert.True(Save(copy));
        Change(copy, random, 200);
        var table = copy.Keys.Table(HashSlot.Of("{a}"u8));
        table.SetString("{a}shared"u8, "1"u8, long.MaxValue);
        shared = (copy.Log.LastLsn, copy.Contents(), copy.Log.History.ToString());
        if (!isWithinGroup)
        {
            copy.Server.Member.CommitLog();
        }

        table.SetString("{a}shared"u8, "2"u8, long.MaxValue);
        Change(copy, random, tail);
        copy.Replica.Follow();
        copy.Lead(Cluster, 2);
        copy.Pump();
        return copy;
    }

    private static (ulong Lsn, string Keys, string Epochs) StateOf(Copy copy)
    {
        copy.Server.Member.CommitLog();
        return (copy.Log.LastLsn, copy.Contents(), copy.Log.History.ToString());
    }

    private static bool Save(Copy copy)
    {
        var isSaved = copy.Storage.Snapshots.TryStart(isRewrite: false, out var saved) && saved.Result;
        copy.Pump();
        return isSaved;
    }

    private static bool Rewind(Copy copy, ulong lsn)
    {
        copy.Replica.Follow();
        ((IRecoverableLog)copy.Replica).Rewind(1, lsn);
        return Assert.IsType<ReplicaInput.Installed>(copy.Told()).Ok;
    }

    private static void Change(Copy copy, Prng random, int changes)
    {
        for (; changes > 0; changes--)
        {
            copy.Change(random);
        }
    }
}
