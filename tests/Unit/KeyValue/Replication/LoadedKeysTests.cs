using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>
/// Keys that come from a file: a backup that an operator restores, and more of them than fit in memory.
/// </summary>
public sealed class LoadedKeysTests
{
    private static readonly ClusterId Cluster = new(7, 7);

    [Fact]
    public void A_restored_backup_is_written_to_the_shard_when_its_node_begins_an_epoch()
    {
        using var restored = Copy.Open(Backup(), adjust: options => options with { HasPeers = true });
        using var replica = Copy.Open(new MemoryDisk());
        Assert.Equal((0UL, 0L), (restored.Replica.LastLsn, restored.Keys.Count));

        restored.Lead(Cluster, 5);
        new Pipe(new Prng(1)).CatchUp(restored, replica);

        Assert.Equal(200, replica.Keys.Count);
        Assert.Equal(restored.Contents(), replica.Contents());
        Assert.True(restored.Disk.Exists(SnapshotFiles.Imported) && !restored.Disk.Exists(SnapshotFiles.Import));
    }

    [Fact]
    public async Task A_restored_backup_is_kept_aside_if_the_shard_has_keys()
    {
        using var restored = Copy.Open(Backup(), adjust: options => options with { HasPeers = true });
        using var primary = Filled(new MemoryDisk(), keys: 1);
        new Pipe(new Prng(1)).CatchUp(primary, restored);

        restored.Server.Tick();

        await Eventually.True(
            "it is renamed", () => restored.Disk.Exists(SnapshotFiles.NotImported), TimeSpan.FromSeconds(20));
        restored.Lead(Cluster, 5);
        Assert.Equal(1, restored.Keys.Count);
    }

    [Fact]
    public void A_restored_backup_that_does_not_fit_is_kept_aside_and_leaves_nothing_in_memory()
    {
        using var restored = Copy.Open(
            Backup(), adjust: options => options with { HasPeers = true, MemoryRoom = 100_000 });
        using var heap = new HeapWatch();

        restored.Lead(Cluster, 5);

        Assert.True(restored.Disk.Exists(SnapshotFiles.NotImported));
        Assert.Equal((0, 0), (restored.Keys.Count, heap.Bytes));
    }

    [Fact]
    public void A_member_that_ran_without_a_log_keeps_its_own_snapshot_when_the_log_is_turned_on()
    {
        var disk = new MemoryDisk();
        using (var unlogged = Copy.Open(disk, appendOnly: false))
        {
            unlogged.Lead(Cluster, 1);
            unlogged.Session.Call("SET a 1");
            Assert.Equal("+OK\r\n", unlogged.Session.CallAndWait("SAVE"));
        }

        using var logged = Copy.Open(disk, adjust: options => options with { HasPeers = true });

        Assert.Equal((1L, false), (logged.Keys.Count, disk.Exists(SnapshotFiles.Import)));
    }

    [Theory]
    [InlineData(0, "is intact, but cannot be loaded: it has keys in database 1")]
    [InlineData(1, "is damaged: ")]
    public void A_file_that_cannot_be_loaded_is_called_damaged_only_if_its_checksum_is_wrong(ulong flip, string said)
    {
        byte[] body = [.. "REDIS0010"u8, RdbOpcode.SelectDb, 1, 0, 1, (byte)'k', 1, (byte)'v', RdbOpcode.End];
        var disk = WithSnapshot([.. body, .. BitConverter.GetBytes(Crc64.Append(0, body) ^ flip)]);

        var opened = KeyStorage.Open(disk, new KeyStorageOptions(), new Keyspace(), new Prng(1), new FakeClock());

        var failure = ModelStore.Keys.Refused(Assert.IsType<KeyStorageResult.Refused>(opened).Refusal);
        Assert.Contains(said, failure.Message);
        Assert.Equal(flip != 0, failure.Damaged is not null);
    }

    [Fact]
    public void Keys_evicted_during_recovery_stay_gone_and_the_copy_is_level_with_no_other()
    {
        var disk = new MemoryDisk();
        Filled(disk, keys: 200).Dispose();

        using var small = Copy.Open(disk, adjust: options => options with { MemoryRoom = 100_000, MayEvict = true });
        using var large = Copy.Open(disk);

        Assert.InRange(small.Keys.Count, 1, 50);
        Assert.Equal(small.Contents(), large.Contents());
        Assert.Equal(0UL, large.Replica.History.LastEpoch(Cluster));
    }

    [Fact]
    public void A_replica_refuses_a_snapshot_or_records_that_do_not_fit_and_says_so()
    {
        using var primary = Filled(new MemoryDisk(), keys: 200);
        using var replica = Copy.Open(new MemoryDisk(), adjust: options => options with { MemoryRoom = 100_000 });
        var (warnings, bytes) = (new List<string>(), new ByteWriter());
        replica.Server.Warn = warnings.Add;
        bytes.Raw(primary.Snapshot().Bytes);

        using (var heap = new HeapWatch())
        {
            replica.Replica.Receive(1, 0, bytes.Written);
            replica.Replica.Install(1);
            Assert.Equal(0, heap.Bytes);
        }

        Assert.Equal(new ReplicaInput.Installed(1, false), replica.Told());
        Assert.Contains("no memory for its primary's keys", Assert.Single(warnings));
        Assert.True(((IReplicatedLog)replica.Replica).HasRoom);
        Assert.Null(((IRecoverableLog)replica.Replica).RefusalOf(length: 90_000, received: 20_000));
        Assert.Contains("memory", ((IRecoverableLog)replica.Replica).RefusalOf(length: 900_000, received: 20_000));
        using var full = Filled(new MemoryDisk(), keys: 200, memoryRoom: 100_000);
        Assert.False(((IReplicatedLog)full.Replica).HasRoom);
    }

    private static Copy Filled(MemoryDisk disk, int keys, long memoryRoom = 0)
    {
        var copy = Copy.Open(disk, adjust: options => options with { MemoryRoom = memoryRoom });
        copy.Lead(Cluster, 1);
        for (var key = 0; key < keys; key++)
        {
            copy.Session.Call("RPUSH", $"k{key}", new string('v', 1000));
        }

        copy.Server.Member.CommitLog();
        copy.Pump();
        return copy;
    }

    /// <summary>A directory with a snapshot of 200 keys and no log.</summary>
    private static MemoryDisk Backup()
    {
        using var source = Filled(new MemoryDisk(), keys: 200);
        return WithSnapshot(source.Snapshot().Bytes);
    }

    private static MemoryDisk WithSnapshot(ReadOnlySpan<byte> bytes)
    {
        var disk = new MemoryDisk();
        disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
        using var file = disk.Open(SnapshotFiles.Current, create: true);
        file.Write(0, bytes);
        return disk;
    }
}
