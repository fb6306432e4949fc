using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Replication;
using Trefoil.Unit.Replication;
using Xunit;
using static Trefoil.Unit.KeyValue.Replication.KeyShard;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>What it costs a member to regain its keys, and what the shard serves meanwhile.</summary>
public sealed class RecoveryTests
{
    private const int Keys = 2000;

    [Fact]
    public void A_diverged_tail_costs_only_the_missed_records()
    {
        using var shard = Filled(new KeyShard());
        Diverge(shard);

        Assert.Equal(3UL, shard[0].DroppedRecords);
        Assert.Equal(0, shard[1].Syncs.Full);
        Assert.True(shard.Received[0] < 12 * ValueBytes);
        shard.AssertLevel(0);
    }

    [Fact]
    public void A_replica_whose_snapshot_has_its_tail_asks_for_a_full_copy()
    {
        using var shard = Filled(new KeyShard());
        Diverge(shard, savesTail: true);

        Assert.Equal((1, 3UL), (shard[1].Syncs.Full, shard[0].DroppedRecords));
        shard.AssertLevel(0);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void An_absent_replica_gets_what_it_missed_from_the_disk_of_whichever_member_leads(int primary)
    {
        using var shard = Filled(new KeyShard());
        Miss(shard, records: Keys / 2);
        shard.Elect(primary, 0, 1);
        shard.CutOff.Clear();
        shard.Bench.Show();
        shard.Pass(10_000);

        Assert.Equal(0, shard[primary].Syncs.Full);
        Assert.InRange(shard.Received[2], Keys / 2 * ValueBytes, Keys / 2 * ValueBytes * 1.1);
        shard.AssertLevel(2);

        shard.Bench.SetReplicaSet(0, 1, 2);
        shard.Pass(200);
        Assert.All(shard.Copies[..2], copy => Assert.Single(
            copy.Disk.List(KeyStorageOptions.LogDirectory), name => name.EndsWith(".wal", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(3 * Keys, 100_000_000, 2_600_000)]
    [InlineData(Keys / 2, 4_500_000, 600_000)]
    public void The_WAL_is_not_kept_once_it_outgrows_the_keys_or_the_disk(int records, long diskBytes, long mostKept)
    {
        using var shard = Filled(new KeyShard());
        var (disk, room) = (shard.Copies[0].Disk, shard.Copies[0].Storage.Room);
        Miss(shard, records, isGone: true);

        // A snapshot may use the room that is kept for a compaction, but segments for other members may not.
        const long ForCompaction = 10_000_000;
        room.CompactionNeeds += () => ForCompaction;
        room.Measure(free: ForCompaction + diskBytes - disk.DurableFiles().Sum(file => file.Length), reserve: 0);
        shard.Save(0);
        Assert.InRange(disk.List(KeyStorageOptions.LogDirectory).Count * SegmentBytes, 0, mostKept);

        shard.CutOff.Clear();
        shard.Pass(10_000);
        Assert.Equal(1, shard[0].Syncs.Full);
        shard.AssertLevel(2);
    }

    [Fact]
    public void A_damaged_segment_leads_to_a_full_copy()
    {
        using var shard = Filled(new KeyShard());
        Miss(shard, records: 300);
        var disk = shard.Copies[0].Disk;
        disk.FlipBit($"{KeyStorageOptions.LogDirectory}/{disk.List(KeyStorageOptions.LogDirectory)[1]}", 8 * 5000);
        shard.CutOff.Clear();
        shard.Pass(10_000);

        Assert.Equal(1, shard[0].Syncs.Full);
        shard.AssertLevel(2);
    }

    /// <summary>The wire carries the writes to the other replica too, so the copy has 120 kB/s against 80 of writes.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_ends_on_a_link_that_is_little_faster_than_the_writes(bool appendOnly)
    {
        using var shard = Filled(new KeyShard(options => options with { AppendOnly = appendOnly }), keys: 500);
        shard.Copies[0].Server.Housekeep();
        shard.Wipe(2);
        shard.BytesPerSecond = 200_000;
        var seconds = 0;
        for (; seconds < 60 && (seconds < 2 || shard[2].Regaining is not null); seconds++)
        {
            for (var step = 0; step < 10; step++)
            {
                shard.Write(8, keys: 500);
                shard.Pass(100);
            }

            shard.Save(0);
        }

        shard.Pass(3000);
        Assert.InRange(seconds, 3, 59);
        Assert.InRange(shard.Received[2], 0, 1.1 * (500 + (80 * seconds)) * ValueBytes);
        Assert.Equal(1, shard[0].Syncs.Full);
        shard.AssertLevel(2);
    }

    [Fact]
    public void The_sender_of_a_full_copy_writes_nothing_to_its_disk()
    {
        using var shard = Filled(new KeyShard());
        var written = shard.Copies[0].Disk.BytesWritten;
        shard.Wipe(2);
        shard.Pass(10_000);

        Assert.Equal(written, shard.Copies[0].Disk.BytesWritten);
        shard.AssertLevel(2);
    }

    [Fact]
    public void A_copy_goes_on_where_its_link_broke_and_shows_its_progress()
    {
        using var shard = Filled(new KeyShard());
        shard.Wipe(2);
        shard.BytesPerSecond = 100_000;
        shard.Pass(10_000);
        var progress = shard[2].Regaining!;
        Assert.Equal(RegainStep.Receiving, progress.Step);
        Assert.InRange(progress.DoneBytes, 500_000, 1_000_000);
        Assert.InRange(progress.TotalBytes, 0.9 * Keys * ValueBytes, 1.2 * Keys * ValueBytes);
        Assert.InRange(progress.BytesPerSecond, 50_000, 110_000);

        shard.CutOff.Add(2);
        shard.Pass(30_000);
        shard.CutOff.Clear();
        shard.Pass(30_000);

        Assert.Equal(1, shard[0].Syncs.Full);
        Assert.InRange(shard.Received[2], Keys * ValueBytes, 1.2 * Keys * ValueBytes);
        shard.AssertLevel(2);
    }

    [Fact]
    public void A_replica_with_memory_for_one_copy_replaces_its_keys()
    {
        using var shard = Filled(new KeyShard(options => options with { MemoryRoom = Keys * ValueBytes * 3 / 2 }));
        Diverge(shard, savesTail: true);

        Assert.Equal(1, shard[1].Syncs.Full);
        shard.AssertLevel(0);
    }

    [Theory]
    [InlineData(3_000_000)] // The snapshot's size shows it.
    [InlineData(4_120_000)] // Only the loading shows it.
    public void A_replica_that_cannot_load_a_copy_gets_its_own_keys_back_and_says_why(int room)
    {
        using var shard = Filled(new KeyShard(options => options with { MemoryRoom = room }), keys: 100);
        var own = shard.Copies[2].Contents();
        shard.CutOff.UnionWith([1, 2]);
        shard.Bench.SetReplicaSet(0, 1);
        shard.Write(10_000, keys: 4000);
        shard.Pass(61_000);
        shard.Save(0);
        shard.CutOff.Remove(2);
        for (var step = 0; step < 1000 && shard[2].Regaining?.Failure is null; step++)
        {
            shard.Pass(100);
        }

        Assert.Contains("do not fit in this node's memory", shard[2].Regaining!.Failure);
        Assert.Equal(own, shard.Copies[2].Contents());
        Assert.False(shard.Copies[2].Disk.Exists(SnapshotFiles.Receiving));
    }

    [Fact]
    public void Keys_that_are_unloaded_are_neither_read_nor_saved()
    {
        using var shard = Filled(new KeyShard(), keys: 10);
        using var reader = shard.Copies[1].ReadAsReplica();
        shard.Copies[1].Keys.Unload();

        Assert.StartsWith("-LOADING", reader.Call("GET", "k1"));
        Assert.StartsWith("-LOADING", reader.Call("DBSIZE"));
        Assert.Equal("+PONG\r\n", reader.Call("PING"));
        Assert.False(shard.Copies[1].Storage.Snapshots.TryStart(isRewrite: false, out _));
        reader.Server.Dispose();
    }

    [Fact]
    public void A_primary_promoted_alone_releases_only_what_it_knows_to_be_acknowledged()
    {
        var bench = Managed();
        var acknowledged = bench.Write(0);
        bench.Pass(200);
        bench.Loses = (_, to, _) => to != 1;
        bench.Write(0);
        bench.Pass(200);
        bench.Loses = (_, _, _) => true;
        bench.Elect(1, 1);

        Assert.True(Assert.Single(bench.Take<ReplicaEffect.Serve>(1)).On);
        Assert.Equal(acknowledged, Assert.Single(bench.Take<ReplicaEffect.Acked>(1)).Lsn);
        Assert.Equal((false, true), (bench.Nodes[1].Status().Serving, bench.Nodes[1].Status().LacksCopies));

        bench.Loses = (_, _, _) => false;
        bench.SetReplicaSet(1, 2);
        bench.Pass(500);
        Assert.Equal(bench.Logs[1].LastLsn, bench.Take<ReplicaEffect.Acked>(1)[^1].Lsn);
    }

    [Fact]
    public void A_member_that_was_often_removed_returns_at_once_if_writes_need_it()
    {
        var bench = Managed();
        for (var removals = 0; removals < 8; removals++)
        {
            bench.SetReplicaSet(0, 1, 2);
            bench.SetReplicaSet(0, 1);
        }

        bench.Pass(1000);
        Assert.Empty(bench.Take<ReplicaEffect.Propose>(0));

        bench.Loses = (from, _, _) => from == 1;
        bench.Pass(1700);
        Assert.Equal([ReplicaBench.Id(0), ReplicaBench.Id(2)], bench.Take<ReplicaEffect.Propose>(0)[0].Set);
    }

    private static ReplicaBench Managed()
    {
        var bench = new ReplicaBench(3);
        bench.Commit(view => view with { MinCopies = 2 });
        bench.Elect(0, 0, 1, 2);
        bench.Pass(200);
        return bench;
    }

    private static KeyShard Filled(KeyShard shard, int keys = Keys)
    {
        for (var written = 0; written < keys; written += 10)
        {
            shard.Write(10, keys);
            shard.Pass(20);
        }

        shard.Pass(200);
        Array.Clear(shard.Received);
        return shard;
    }

    /// <summary>Node 0 writes three records alone, node 1 takes over and writes ten, and node 0 returns.</summary>
    private static void Diverge(KeyShard shard, bool savesTail = false)
    {
        shard.CutOff.Add(0);
        shard.Write(3, Keys);
        if (savesTail)
        {
            shard.Save(0);
        }

        shard.Elect(1, 1, 2);
        shard.Write(10, Keys);
        shard.CutOff.Clear();
        shard.Bench.Show();
        shard.Pass(10_000);
    }

    /// <summary>Node 2 is cut off, and the others take snapshots after the writes that it misses.</summary>
    private static void Miss(KeyShard shard, int records, bool isGone = false)
    {
        shard.CutOff.Add(2);
        shard.Bench.SetReplicaSet(0, 1);
        for (; records > 0; records -= 10)
        {
            shard.Write(10, Keys);
            shard.Pass(20);
        }

        shard.Pass(isGone ? 61_000 : 0);
        shard.Save(0);
        shard.Save(1);
    }
}
