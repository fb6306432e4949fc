using System.Text;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.KeyValue.Standalone.StandaloneCopies;

namespace Trefoil.Unit.KeyValue.Standalone;

/// <summary>RENAME and MOVE of a large value between tables log only the two keys.</summary>
/// <remarks>The slots of the keys <c>b</c>, <c>c</c>, <c>d</c> and <c>a</c> ascend in that order.</remarks>
public sealed class LargeMoveTests
{
    private const int Elements = 100, FewBytes = 300;

    private static readonly string Padding = new('x', 1000);

    /// <summary>Nearly every value counts as large.</summary>
    private static readonly SliceLimits Tiny = new(Work: 600, LargeBytes: 16, Pauses: false);

    [Theory]
    [InlineData("SADD a #", "RENAME a b")]
    [InlineData("RPUSH a #", "RENAMENX a c")]
    [InlineData("HSETEX a EX 500 FIELDS 1 # v", "MOVE a 3")]
    [InlineData("ZADD a 1 #", "MULTI; DEL b; ZADD a 2 m; RENAME a b; ZADD b 3 n; SET a 1; RENAME b c; EXEC")]
    [InlineData("XADD a * f #", "MULTI; XGROUP CREATE a g 0; MOVE a 1; SELECT 1; MOVE a 0; EXEC")]
    [InlineData("APPEND a #", "RENAME a b")]
    public void It_is_one_short_record_with_the_outcome_of_a_copy_on_replicas_and_after_a_restart(string add, string move)
    {
        var disk = new MemoryDisk();
        using Copy primary = Primary(disk), copying = Primary(new MemoryDisk());
        copying.Keys.SliceLimits = Tiny with { LargeBytes = int.MaxValue };
        using var replica = Open(new MemoryDisk());
        foreach (var copy in new[] { primary, copying })
        {
            Fill(copy, add);
            copy.Session.Run("SET b old; EXPIRE a 1000");
        }

        var lsn = primary.Log.LastLsn;
        Assert.InRange(Logged(primary, move), 1, FewBytes);
        Assert.True(Logged(copying, move) > Elements * Padding.Length);

        var client = primary.Session.Client;
        Assert.Equal((lsn + 1, lsn + 1, lsn + 1), (primary.Log.LastLsn, client.NeededLsn, client.WrittenLsn));
        Assert.Equal(Contents(copying), Contents(primary));
        new Pipe(new Prng(1)).CatchUp(primary, replica);
        Assert.Equal(Contents(primary), Contents(replica));
        AssertRestarts(primary);
    }

    [Fact]
    public void While_standalone_mode_ends_the_value_is_logged()
    {
        var cluster = StandaloneCluster.OfOne();
        using var primary = Copy.Open(new MemoryDisk(), cluster: cluster);
        primary.Lead(new ClusterId(7, 7), 1);
        Fill(primary, "RPUSH a #");

        cluster.Set(PlacementSettings.ShardedKey, "true");

        Assert.True(Logged(primary, "RENAME a b") > Elements * Padding.Length);
    }

    [Fact]
    public void Watches_waiters_expiry_and_accounting_follow_the_value()
    {
        var clock = new FakeClock();
        using var primary = Copy.Open(new MemoryDisk(), clock, cluster: StandaloneCluster.OfOne());
        primary.Lead(new ClusterId(7, 7), 1);
        using var source = primary.Session.Another();
        using var target = primary.Session.Another();
        using var waiter = primary.Session.Another();
        Fill(primary, "HSETEX a EX 5 FIELDS 1 # v");
        Fill(primary, "RPUSH c #");
        primary.Session.Run("EXPIRE c 5");
        source.Run("WATCH a");
        target.Run("WATCH b");
        waiter.Run("BLPOP d 0");

        Assert.InRange(Logged(primary, "RENAME a b; RENAME c d"), 1, FewBytes);

        Assert.All([source, target], watcher => Assert.Equal("+OK *-1", watcher.Run("MULTI; EXEC")));
        Assert.Equal($":{Elements - 1}", primary.Session.Run("LLEN d"));
        clock.Advance(TimeSpan.FromSeconds(6));
        for (var cycle = 0; cycle < 10; cycle++)
        {
            primary.Keys.ExpireCycle(primary.Server.NowMs, TimeSpan.FromSeconds(10));
        }

        Assert.Equal((0, 0, 0), (primary.Keys.Count, primary.Keys.ExpiringCount, primary.Keys.Bytes));
    }

    [Theory]
    [InlineData("a", "b", false)]
    [InlineData("b", "a", false)]
    [InlineData("a", "b", true)]
    [InlineData("b", "a", true)]
    public void A_snapshot_that_is_between_the_two_tables_keeps_the_value_once(string from, string to, bool onReplica)
    {
        using var primary = Primary(new MemoryDisk());
        using var replica = Open(new MemoryDisk());
        var (pipe, saving, step) = (new Pipe(new Prng(1)), onReplica ? replica : primary, 0);
        Fill(primary, $"RPUSH {from} #");
        pipe.CatchUp(primary, replica);

        Snapshot(saving, saving.Disk, isOfOneLsn: false, () =>
        {
            if (++step == HashSlot.Count / 2)
            {
                Assert.InRange(Logged(primary, $"RENAME {from} {to}; LPOP {to}; RPUSH {from} new"), 1, FewBytes);
                pipe.CatchUp(primary, replica);
            }
        });

        Assert.Equal(Contents(primary), Contents(saving));
        AssertRestarts(saving);
    }

    [Theory]
    [InlineData("RPUSH a once")]
    [InlineData("RPUSH {b}other once")]
    public void A_snapshot_gets_no_table_from_the_middle_of_a_transaction(string earlier)
    {
        using var primary = Primary(new MemoryDisk());
        var step = 0;
        Fill(primary, "RPUSH a #");

        Snapshot(primary, primary.Disk, isOfOneLsn: false, () =>
            _ = ++step == 1 ? Logged(primary, $"MULTI; {earlier}; RENAME a b; EXEC") : 0);

        AssertRestarts(primary);
    }

    [Fact]
    public void A_table_that_splits_its_record_logs_an_earlier_move_first()
    {
        using var primary = Primary(new MemoryDisk());
        Fill(primary, "RPUSH a #");
        primary.Log.SplitBytes = Padding.Length;

        Logged(primary, $"MULTI; RENAME a b; RPUSH b {Padding} {Padding} last; EXEC");

        AssertRestarts(primary);
    }

    [Fact]
    public void A_replica_that_gets_a_snapshot_from_across_a_move_gets_the_value()
    {
        using var primary = Primary(new MemoryDisk());
        Fill(primary, "RPUSH a #");
        var (disk, file) = (new MemoryDisk(), new ByteWriter());
        using var stream = new StreamedSnapshot(
            primary.Keys, pieceBytes: 16, primary.Log.TransferBegins(1), nowMs: 0, job => job(), () => { });
        Logged(primary, "SET b old; SET c passed");
        for (var isMoved = false; stream.Advance(file.Length) is not { } extent || file.Length < extent.Length;)
        {
            stream.Read(file.Length, 1 << 20, file);
            if (!isMoved && file.Written.IndexOf("passed"u8) >= 0)
            {
                Assert.InRange(Logged(primary, "RENAME a b; LPOP b"), 1, FewBytes);
                isMoved = true;
            }
        }

        disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
        using (var incoming = disk.Open(SnapshotFiles.Incoming, create: true))
        {
            incoming.Write(0, file.Written);
        }

        using var replica = Open(disk);
        var pipe = new Pipe(new Prng(1));
        pipe.CatchUp(primary, replica);

        Assert.True(pipe.Resumed > 0);
        Assert.Equal($":{Elements - 1}", primary.Session.Run("LLEN b"));
        Assert.Equal(Contents(primary), Contents(replica));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void Any_moves_during_snapshots_give_the_same_databases_on_all_copies(ulong seed, bool splitsRecords)
    {
        var random = new Prng(seed);
        using var primary = Primary(new MemoryDisk());
        using var replica = Open(new MemoryDisk());
        primary.Keys.SliceLimits = replica.Keys.SliceLimits = Tiny;
        primary.Log.SplitBytes = splitsRecords ? 60 : primary.Log.SplitBytes;
        var pipe = new Pipe(random);
        foreach (var saving in new[] { primary, replica, primary, replica })
        {
            Snapshot(saving, saving.Disk, isOfOneLsn: false, () =>
            {
                if (random.Below(100) == 0)
                {
                    Shuffle(primary, random);
                    pipe.CatchUp(primary, replica);
                }
            });

            Assert.Equal(Contents(primary), Contents(replica));
            AssertRestarts(saving);
        }
    }

    [Fact]
    [Slow]
    public void A_saved_snapshot_has_each_value_where_it_was_at_its_instant()
    {
        var (random, disk) = (new Prng(4), new MemoryDisk());
        using var primary = Primary(new MemoryDisk());
        primary.Keys.SliceLimits = Tiny;
        Shuffle(primary, random, times: 200);
        var before = Contents(primary);

        Snapshot(primary, disk, isOfOneLsn: true, () => Shuffle(primary, random, random.Below(50) == 0 ? 1 : 0));

        using var loaded = Copy.Open(disk, appendOnly: false, cluster: StandaloneCluster.OfOne());
        Assert.Equal(before, Contents(loaded));
    }

    /// <summary>The snapshot takes a step for each slot, and then further ones within the value.</summary>
    [Theory]
    [InlineData("SADD b #", "SREM @ #", 1, 3)]
    [InlineData("SADD b #", "SREM @ #", 20, 8)]
    [InlineData("SADD b #", "SREM @ #", 20, 12)]
    [InlineData("HSET b # v", "HSET @ # w", 20, 12)]
    [InlineData("ZADD b 1 #", "ZADD @ 2 #", 20, 12)]
    [InlineData("RPUSH b #", "RPOP @", 20, 12)]
    [InlineData("XADD b * f #", "XTRIM @ MAXLEN 50", 20, 12)]
    [InlineData("APPEND b #", "SETRANGE @ 90000 #", 20, 12)]
    [InlineData("SADD b #", "DEL @", 20, 1)]
    [InlineData("SADD b #", "FLUSHALL", 20, 1)]
    public void A_snapshot_follows_a_value_that_moves_and_changes(string add, string change, int firstSlice, int moves)
    {
        using var primary = Primary(new MemoryDisk());
        primary.Keys.SliceLimits = Tiny;
        Fill(primary, add);
        var (disk, before, member) = (new MemoryDisk(), Contents(primary), MemberOf("b"));
        var move = -HashSlot.Of("b"u8) - firstSlice;

        Snapshot(primary, disk, isOfOneLsn: true, () =>
        {
            if (++move >= 0 && move < moves)
            {
                var (from, to) = ($"{"bacd"[move % 4]}", $"{"bacd"[(move + 1) % 4]}");
                Logged(primary, $"RENAME {from} {to}");
                Assert.True(move >= 8 || MemberOf(to)?.Is(member) != false, "the value was copied");
                Logged(primary, change.Replace("@", to, StringComparison.Ordinal)
                    .Replace("#", Padding + (move + 1), StringComparison.Ordinal));
            }
        });

        using var loaded = Copy.Open(disk, appendOnly: false, cluster: StandaloneCluster.OfOne());
        Assert.Equal(before, Contents(loaded));
        Assert.All("abcd", key => Assert.Null(primary.Keys.Table(HashSlot.Of([(byte)key])).Readers));

        Entry? MemberOf(string key)
        {
            var name = Encoding.ASCII.GetBytes(key);
            var set = primary.Keys.Table(HashSlot.Of(name)).Look(name, nowMs: 0).Set;
            return set?.Members.Index.Find(Encoding.ASCII.GetBytes(Padding + 0)).Entry;
        }
    }

    [Fact]
    public async Task Snapshots_on_another_thread_keep_a_value_that_moves_all_the_time()
    {
        using var primary = Primary(new MemoryDisk());
        primary.Keys.SliceLimits = Tiny;
        Logged(primary, "RPUSH key0 a b c d e f g h");
        for (var (round, hop) = (0, 0); round < 6; round++)
        {
            var (isOfOneLsn, alone) = (round % 2 == 0, new MemoryDisk());
            var saving = Task.Run(
                () => Snapshot(primary, isOfOneLsn ? alone : primary.Disk, isOfOneLsn, () => { }),
                TestContext.Current.CancellationToken);
            for (var end = hop + 2000; hop < end && !saving.IsCompleted; hop++)
            {
                primary.Session.Run($"RENAME key{hop % 50} key{(hop + 1) % 50}");
            }

            await saving;
            using var loaded = Copy.Open(alone, appendOnly: false, cluster: StandaloneCluster.OfOne());
            Assert.Equal(isOfOneLsn ? 1 : 0, loaded.Keys.Count);
            AssertRestarts(primary);
        }
    }

    [Fact]
    public void A_rewind_undoes_any_moves()
    {
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var random = new Prng(seed);
            using var copy = Primary(new MemoryDisk());
            copy.Keys.SliceLimits = Tiny;
            Shuffle(copy, random, times: 60);
            Snapshot(copy, copy.Disk, isOfOneLsn: false, () => { });
            Shuffle(copy, random, times: 60);
            var (lsn, before) = (copy.Log.LastLsn, Contents(copy));
            Shuffle(copy, random, times: seed % 2 == 0 ? 3 : 40);

            Rewind(copy, lsn);

            Assert.Equal(before, Contents(copy));
            AssertRestarts(copy);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public void A_rewind_rebuilds_a_value_that_came_through_other_tables(int hops)
    {
        using var copy = Primary(new MemoryDisk());
        Fill(copy, "RPUSH key0 #");
        for (var hop = 0; hop < hops; hop++)
        {
            Assert.InRange(Logged(copy, $"RENAME key{hop} key{hop + 1}"), 1, FewBytes);
        }

        var (lsn, before) = (copy.Log.LastLsn, Contents(copy));
        Logged(copy, $"LPOP key{hops}");

        Rewind(copy, lsn);

        Assert.Equal(before, Contents(copy));
    }

    [Fact]
    public void A_start_that_evicts_the_source_leaves_no_part_of_the_value()
    {
        using var primary = Primary(new MemoryDisk());
        Fill(primary, "RPUSH a #");
        Logged(primary, "RENAME a b; RPUSH b last");
        primary.Log.WaitUntilDurable();

        using var small = Copy.Open(
            primary.Disk.Clone(), adjust: options => options with { MemoryRoom = 50_000, MayEvict = true });

        Assert.Equal("", Contents(small));
        AssertRestarts(small);
    }

    private static Copy Open(MemoryDisk disk) => Copy.Open(disk, cluster: StandaloneCluster.OfOne());

    private static void Fill(Copy primary, string add)
    {
        for (var element = 0; element < Elements; element++)
        {
            Logged(primary, add.Replace("#", Padding + element, StringComparison.Ordinal));
        }
    }

    /// <summary>Runs the commands, and returns the length of their records.</summary>
    private static long Logged(Copy primary, string commands)
    {
        var (next, bytes) = (primary.Log.LastLsn + 1, 0L);
        Assert.DoesNotContain("-ERR", primary.Session.Run(commands), StringComparison.Ordinal);
        primary.Server.Member.CommitLog();
        Assert.True(primary.Log.Visit(ref next, int.MaxValue, (_, record) => bytes += record.Length));
        return bytes;
    }

    /// <summary>Transactions of moves and other writes, and single writes of any kind.</summary>
    private static void Shuffle(Copy primary, Prng random, int times = 1)
    {
        for (; times > 0; times--)
        {
            Change(primary, random);
            primary.Session.Call("MULTI");
            for (var commands = 1 + random.Below(6); commands > 0; commands--)
            {
                var type = "shlez"[random.Below(5)];
                primary.Session.Call(random.Below(6) switch
                {
                    0 or 1 => ["RENAME", $"t{type}{random.Below(3)}", $"t{type}{random.Below(3)}"],
                    2 => ["MOVE", $"t{type}{random.Below(3)}", $"{random.Below(3)}"],
                    _ => Write(random),
                });
            }

            primary.Session.Call("EXEC");
            primary.Server.Member.CommitLog();
        }
    }

    private static void Rewind(Copy copy, ulong lsn)
    {
        copy.Replica.Follow();
        ((IRecoverableLog)copy.Replica).Rewind(1, lsn);
        Assert.True(Assert.IsType<ReplicaInput.Installed>(copy.Told()).Ok);
    }

    private static void AssertRestarts(Copy copy)
    {
        copy.Log.CommitAll();
        copy.Log.WaitUntilDurable();
        using var restarted = Open(copy.Disk.Clone());
        Assert.Equal(Contents(copy), Contents(restarted));
    }
}
