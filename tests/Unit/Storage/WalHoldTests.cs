using Trefoil.Node.Backup;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Storage;

/// <summary>A log with one record in each segment, held within a node's budget.</summary>
public sealed class WalHoldTests : IDisposable
{
    private const string Folder = "wal/kv";
    private const int RecordBytes = 1000;
    private const long SegmentBytes = RecordBytes + 116;
    private const ulong Fast = 1, Slow = 2;

    private readonly MemoryDisk _disk = new();
    private readonly FakeClock _clock = new();
    private ArchiveHolds _holds = null!;
    private Wal? _wal;
    private int _replayed;

    public WalHoldTests() => Start();

    public void Dispose() => _wal?.Dispose();

    [Fact]
    public void Without_an_archiver_nothing_stays()
    {
        Write(2);

        Assert.Equal("", Readable());
        Assert.Single(_disk.List(Folder));
    }

    [Fact]
    public void What_an_archive_lacks_stays_through_a_power_failure_and_is_not_replayed()
    {
        Report(Fast, 1);
        Write(3);
        _disk.Crash(new Prng(1), CrashMode.LoseAll);
        Start();
        Write(1);

        Assert.Equal(("2 3 4", 0), (Readable(), _replayed));
        Assert.Equal(3 * SegmentBytes, _holds.Bytes);
    }

    [Fact]
    public void The_slower_of_two_archives_decides()
    {
        Report(Slow, 0);
        Write(4);
        Report(Fast, 4);
        Report(Slow, 2);
        Assert.False(_holds.Trim(long.MaxValue));
        Assert.Equal("3 4", Readable());

        Report(Slow, 4);
        Assert.False(_holds.Trim(long.MaxValue));
        Assert.Equal(("", 0), (Readable(), _holds.Bytes));
    }

    [Fact]
    public void The_oldest_segments_give_way_to_the_budget_and_to_the_disk()
    {
        Start(budget: 3 * SegmentBytes);
        Report(Fast, 0);
        Write(5);

        Assert.True(_holds.Trim(long.MaxValue));
        Assert.Equal("3 4 5", Readable());
        Assert.True(_holds.Trim(room: SegmentBytes));
        Assert.Equal("5", Readable());
        Assert.True(_holds.Trim(room: -1));
        Assert.Equal("", Readable());
    }

    [Fact]
    public void Held_bytes_never_raise_the_level_of_a_disk_and_go_before_it_is_tight()
    {
        const long gib = 1 << 30;
        var room = new DiskRoom();

        room.Measure(free: gib, reserve: gib, held: 8 * gib);

        Assert.Equal((DiskLevel.Ample, 7 * gib, 5 * gib), (room.Level, room.Spare, room.ForHolds));
    }

    [Fact]
    public void A_silent_archiver_is_forgotten_after_a_day_but_not_right_after_a_start()
    {
        Report(Fast, 0);
        Write(1);
        _clock.Advance(3 * WalHold.Lifetime);
        Start();
        _holds.Trim(long.MaxValue);
        Assert.Equal("1", Readable());

        _clock.Advance(TimeSpan.FromMinutes(61));
        Assert.False(_holds.Trim(long.MaxValue));
        Assert.Single(_disk.List(Folder));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1 << 20, false)]
    public void A_start_without_a_budget_or_without_a_wal_ends_the_hold(long budget, bool isWritten)
    {
        Report(Fast, 0);
        Write(2);
        Start(budget, isWritten);
        Report(Fast, 0);
        Write(1);

        Assert.Single(_disk.List(Folder));
    }

    [Fact]
    public void A_reset_deletes_the_old_history_and_holds_all_of_the_new_one()
    {
        Report(Fast, 3);
        Write(5);
        _wal!.Reset(2);
        Start();
        Write(1);

        Assert.Equal("2", Readable());
    }

    [Fact]
    public void Damaged_positions_and_foreign_files_do_not_stop_a_start()
    {
        Report(Fast, 0);
        foreach (var name in (string[])[WalHold.FileName, "x.held", $"{1:x16}-{1:x16}.held.bak"])
        {
            using var file = _disk.Open($"{Folder}/{name}", create: true);
            file.Write(20, "damage"u8);
        }

        Start();
        Write(1);
        Report(Fast, 0);
        Start();
        Write(1);

        Assert.Equal(("2", SegmentBytes), (Readable(), _holds.Bytes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_segment_that_another_process_has_deleted_is_dropped_without_a_disk_failure(bool closesDropped)
    {
        Report(Fast, 0);
        _wal!.CloseDropped = closesDropped ? file => file.Dispose() : null;
        _disk.Delete($"{Folder}/{_disk.List(Folder).Single(name => WalSegment.TryParse(name, out _))}");

        Write(2);

        Assert.Equal(("2", SegmentBytes), (Readable(), _holds.Bytes));
    }

    [Fact]
    public void A_report_that_is_cut_short_is_refused()
    {
        var report = new HoldReport(Fast, [new(HoldReport.Keys, NodeId.None, 300)]).Encode();
        var withoutLogs = new HoldReport(Fast, []).Encode().Length;

        Assert.All(
            Enumerable.Range(0, report.Length).Where(length => length != withoutLogs),
            length => Assert.Throws<BackupRefusal>(() => _holds.Report(report.AsSpan(0, length))));
    }

    private void Start(long budget = 1 << 20, bool isWritten = true)
    {
        _wal?.Dispose();
        (_holds, _replayed) = (new(budget, _clock), 0);
        var hold = _holds.Open(_disk, Folder, HoldReport.Keys, () => NodeId.None, isWritten);
        var options = new WalOptions { Hold = hold };
        _wal = Assert.IsType<WalOpenResult.Opened>(Wal.Open(_disk, Folder, options, (_, _, _) => _replayed++)).Wal;
    }

    private void Report(ulong archive, ulong lsn) => _holds.Report(new HoldReport(
        archive, [new(HoldReport.Points, NodeId.None, 99), new(HoldReport.Keys, NodeId.None, lsn)]).Encode());

    /// <summary>Each record is trimmed at once.</summary>
    private void Write(int records)
    {
        for (var i = 0; i < records; i++)
        {
            _wal!.Append(new byte[RecordBytes]);
            _wal.StartSegment();
            _wal.DropBefore(_wal.NextLsn);
        }
    }

    private string Readable() => string.Join(' ', Enumerable.Range(1, (int)_wal!.NextLsn - 1)
        .Where(lsn => new WalFiles(_disk, Folder).TryReadAll((ulong)lsn, (ulong)lsn, (_, _) => { })));
}
