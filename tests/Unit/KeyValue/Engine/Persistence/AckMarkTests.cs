using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Persistence;

/// <summary>What a start makes of the mark that the last run left.</summary>
public sealed class AckMarkTests
{
    private readonly MemoryDisk _disk = new();

    [Theory]
    [InlineData("boot 1", "boot 1", true, false)]
    [InlineData("boot 1", "boot 2", true, true)]
    [InlineData("", "", true, true)]
    [InlineData("boot 1", "boot 1", false, true)]
    public void Unsynced_records_are_trusted_only_in_the_page_cache_that_took_them(
        string before, string after, bool appendOnly, bool isIncomplete)
    {
        Open(before, appendOnly).Mark.Mark = AckMark.Unsynced;
        _disk.Crash(new Prng(1), CrashMode.LoseAll);

        Assert.Equal(isIncomplete ? AckMark.Incomplete : AckMark.Unsynced, Open(after, appendOnly).Mark.Mark);
    }

    [Fact]
    public void A_clean_stop_clears_the_mark_unless_the_log_is_incomplete()
    {
        using (var storage = Open("boot 1"))
        {
            storage.Mark.Mark = AckMark.Unsynced;
        }

        _disk.Crash(new Prng(1), CrashMode.LoseAll);
        using (var storage = Open("boot 2"))
        {
            Assert.Equal(AckMark.Synced, storage.Mark.Mark);
            storage.Mark.Mark = AckMark.Incomplete;
        }

        Assert.Equal(AckMark.Incomplete, Open("boot 2").Mark.Mark);
    }

    [Fact]
    public void A_mark_with_any_bit_flipped_makes_the_log_incomplete()
    {
        Open("boot 1").Mark.Mark = AckMark.Unsynced;
        for (var bit = 0; bit < _disk.ReadAll(AckMarkFile.Path).Length * 8; bit++)
        {
            var damaged = _disk.Clone();
            damaged.FlipBit(AckMarkFile.Path, bit);

            Assert.Equal(AckMark.Incomplete, new AckMarkFile(damaged, "boot 1").Mark);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_torn_tail_makes_unsynced_records_incomplete_also_if_the_start_fails_at_any_step(bool isUnsynced)
    {
        const string Segment = "wal/kv/0000000000000001.wal";
        Open("boot 1").Mark.Mark = isUnsynced ? AckMark.Unsynced : AckMark.Synced;
        _disk.Replace(Segment, [.. _disk.ReadAll(Segment), 1, 2, 3]);
        for (var (step, hasStarted) = (0, false); !hasStarted; step++)
        {
            var disk = _disk.Clone();
            disk.FailAt(step, stays: true);
            hasStarted = Record.Exception(() => Open("boot 1", disk: disk)) is null;
            disk.Repair();

            Assert.Equal(isUnsynced ? AckMark.Incomplete : AckMark.Synced, Open("boot 1", disk: disk).Mark.Mark);
        }
    }

    [Fact]
    public void After_a_disk_failure_no_unsynced_record_is_trusted()
    {
        var mark = Open("boot 1").Mark;
        mark.NoteDiskFailure();
        Assert.Equal(AckMark.Synced, new AckMarkFile(_disk, "boot 1").Mark);

        mark.Mark = AckMark.Unsynced;
        Assert.Equal(AckMark.Incomplete, new AckMarkFile(_disk, "boot 1").Mark);
    }

    [Fact]
    public void A_mount_id_that_may_be_reused_names_no_page_cache()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not tell.");

        // Asked for the ordinary id, the kernel answers as those do that have no unique one.
        Assert.Equal("", PageCache.NameOf("/proc", PageCache.StatFields.MountId));
    }

    [Fact]
    public void A_file_system_has_one_page_cache_for_as_long_as_it_is_mounted()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not tell.");
        var name = PageCache.NameOf(AppContext.BaseDirectory);

        Assert.StartsWith(File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim(), name, StringComparison.Ordinal);
        Assert.Equal(name, PageCache.NameOf(Path.Combine(AppContext.BaseDirectory, "..")));
        Assert.NotEqual(name, PageCache.NameOf("/proc"));
    }

    private KeyStorage Open(string pageCache, bool appendOnly = true, MemoryDisk? disk = null)
    {
        var options = new KeyStorageOptions { PageCache = pageCache, AppendOnly = appendOnly };
        var opened = KeyStorage.Open(disk ?? _disk, options, new Keyspace(), new Prng(1), TimeProvider.System);
        return Assert.IsType<KeyStorageResult.Opened>(opened).Storage;
    }
}
