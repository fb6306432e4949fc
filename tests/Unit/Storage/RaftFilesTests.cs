using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Storage;

/// <summary>A Raft store whose entries and snapshots stay on the disk.</summary>
public sealed class RaftFilesTests
{
    private const string Snapshot = "raft/snapshot";

    [Theory]
    [InlineData(100, 2000)]
    [InlineData(20_000, 1 << 20)]
    public void Entries_are_read_back_through_overwrites_and_restarts(int entryBytes, int segmentBytes)
    {
        var (disk, random, log) = (new MemoryDisk(), new Prng(1), new List<StoredEntry>());
        var store = Open();
        for (var term = 1UL; term < 400; term++)
        {
            var kept = Math.Max(0, log.Count - (random.Chance(0.2) ? random.Below(15) : 0));
            var added = Enumerable.Range(kept + 1, 1 + random.Below(4))
                .Select(index => new StoredEntry((ulong)index, term, 0, new byte[random.Below(entryBytes)])).ToList();
            log = [.. log[..kept], .. added];
            store.Write(new() { Ballot = (term, 0), Entries = added, MustSync = true });
            store = random.Chance(0.03) ? Open() : store;

            foreach (var from in new[] { random.Below(log.Count), Math.Max(0, log.Count - 1 - random.Below(20)) })
            {
                var read = store.Read((ulong)from + 1, (ulong)log.Count, 10 * entryBytes);
                Assert.Equal(log.Skip(from).Take(Math.Max(1, read.Count)).Select(Show), read.Select(Show));
            }
        }

        RaftStore Open() => Assert.IsType<RaftOpenResult.Opened>(
            RaftStore.Open(disk, "raft", new() { SegmentBytes = segmentBytes }, new(disk, Snapshot))).Store;

        static string Show(StoredEntry entry) => $"{entry.Index} {entry.Term} {entry.Data.Length}";
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(SnapshotData.BlockBytes)]
    [InlineData(200_001)]
    public void A_snapshot_has_one_format_whether_it_is_streamed_or_not(int length)
    {
        var (disk, data) = (new MemoryDisk(), new byte[length]);
        new Random(length).NextBytes(data);
        using var folder = new SnapshotFolder(disk, Snapshot);

        Publish(folder, 7, data);
        var file = disk.ReadAll(Snapshot);
        var whole = SnapshotFile.Read(disk, Snapshot).Snapshot!;
        SnapshotFile.Write(disk, Snapshot, whole);
        var streamed = folder.Open().Snapshot!;

        Assert.Equal(Crc32C.Of(file.AsSpan(8)), BitConverter.ToUInt32(file, 4));
        Assert.Equal(data, whole.Data.ToArray());
        Assert.Equal(data[(length / 2)..], streamed.File!.Read(length / 2, length - (length / 2)).ToArray());
        Assert.Equal(7UL, streamed.Index);
    }

    [Fact]
    public void Damage_to_an_open_snapshot_is_not_passed_on()
    {
        var disk = new MemoryDisk();
        using var folder = new SnapshotFolder(disk, Snapshot);
        var data = Publish(folder, 1, new byte[200_000]);

        disk.FlipBit(Snapshot, 8 * 100_000);

        Assert.Throws<DiskFailure>(() => data.Read(99_000, 2000));
        Assert.Contains("is corrupt", folder.Open().Refusal);
    }

    [Fact]
    public void A_replaced_snapshot_can_be_read_until_its_last_holder_ends_and_the_present_one_stays()
    {
        const int length = 9 << 20;
        var disk = new MemoryDisk();
        using var folder = new SnapshotFolder(disk, Snapshot);
        var old = Publish(folder, 1, new byte[length]).Hold();

        Publish(folder, 2, new byte[length]).Dispose();
        old.Dispose();

        Assert.Equal(length, old.Read(0, length).Length);
        old.Dispose();
        Assert.Equal(length, folder.Open().Snapshot!.File!.Length);
    }

    [Fact]
    public void A_snapshot_cannot_be_finished_after_a_failed_write()
    {
        var disk = new MemoryDisk();
        using var folder = new SnapshotFolder(disk, Snapshot);
        using var writer = folder.Create(new(1, 1, default, default));
        disk.FailAt(0);

        Assert.Throws<IOException>(() => writer.Append(new byte[200_000]));
        Assert.Throws<DiskFailure>(writer.Finish);
    }

    [Fact]
    public void A_power_failure_at_any_step_leaves_the_old_snapshot_or_the_new()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var disk = new MemoryDisk();
            var folder = new SnapshotFolder(disk, Snapshot);
            Publish(folder, 1, [1]);
            disk.FailAt(seed % 12, stays: true);
            var hasFailed = Record.Exception(() => Publish(folder, 2, [2])) is IOException;
            disk.Crash(new Prng((ulong)seed), CrashMode.Tear);

            folder = new(disk, Snapshot);
            folder.Recover();

            Assert.InRange(folder.Open().Snapshot!.Index, hasFailed ? 1UL : 2UL, 2UL);
            Assert.Equal(["snapshot"], disk.List("raft"));
        }
    }

    private static SnapshotData Publish(SnapshotFolder folder, ulong index, byte[] bytes)
    {
        using var writer = folder.Create(new(index, 1, new byte[3], default));
        writer.Append(bytes);
        var data = writer.Finish();
        folder.Publish(data);
        return data;
    }
}
