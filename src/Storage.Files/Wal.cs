using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>A write-ahead log: numbered records, written in groups, each group with one write and at most one sync.</summary>
/// <remarks>
/// LSNs are consecutive from 1. Groups are only ever appended: truncating a suffix is itself a group, so no crash in
/// the middle of one can bring truncated records back or lose kept ones. Every group header names the newest group known
/// durable when it was written; <see cref="WalReplay"/> turns that into "torn" or "corrupt". Any error of the disk is
/// final: from then on every call throws <see cref="DiskFailure"/>. One owner; not thread-safe.
/// </remarks>
internal sealed partial class Wal : IDisposable
{
    private const int KeptBufferBytes = 8 << 20;
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly WalOptions _options;
    private readonly List<WalSegment> _segments;
    private readonly uint _salt;
    private IDiskFile _file;
    private byte[] _buffer = new byte[4096];
    private byte[]? _spare; // takes the place of the buffer while that is being written
    private int _length = GroupHeader.Size;
    private int _count;
    private ulong _groupFirst; // LSN of the waiting group's first record; below _writtenNext if it truncates
    private ulong _writtenNext; // next LSN after the groups already written, or being written
    private (ulong Group, ulong Lsn) _handed; // the newest that the kernel has
    private ulong _number; // of the next group
    private ulong _durable; // newest group known durable
    private uint _previous;
    private ulong _mark;
    private long _end;
    private long _zeroedEnd; // of the preallocated space in the newest segment
    private DiskFailure? _failure;

    private Wal(IDisk disk, string directory, WalOptions options, WalReplay replay)
    {
        (_disk, _directory, _options, _segments) = (disk, directory, options, replay.Segments);
        (_number, _previous, _mark, _end) = (replay.Number, replay.Previous, replay.Mark, replay.End);
        _salt = _segments.Count == 0 ? options.Salt : replay.Salt;
        (FirstLsn, NextLsn, _writtenNext, _groupFirst) = (replay.First, replay.Next, replay.Next, replay.Next);
        _durable = _number - 1;
        _handed = (_durable, _writtenNext - 1);
        if (_segments.Count == 0)
        {
            _file = Create();
            return;
        }

        _file = disk.Open(PathOf(_segments[^1].Name), create: false);
        if (_file.Length > _end)
        {
            _file.Truncate(_end);
        }

        Rewrite(_file, replay.ProvenEnd, _end);
        _file.Sync();
        disk.SyncDirectory(directory);
        DurableLsn = NextLsn - 1;
    }

    /// <summary>LSN of the oldest record, or <see cref="NextLsn"/> if there is none.</summary>
    public ulong FirstLsn { get; private set; }

    /// <summary>LSN that the next record gets.</summary>
    public ulong NextLsn { get; private set; }

    /// <summary>All records up to this LSN survive a power cut.</summary>
    public ulong DurableLsn { get; private set; }

    /// <summary>Files that the log consists of.</summary>
    public int SegmentCount => _segments.Count;

    /// <summary>The number that the next group is written with, unless <see cref="Commit"/> gives another.</summary>
    internal ulong Mark { get => _mark; set => _mark = value; }

    /// <summary>The newest segment has no group, so the mark would be lost with the older segments.</summary>
    internal bool LacksMark => _mark != 0 && _end == SegmentHeader.Size;

    /// <summary>The newest segment has no durable group, so a power cut would leave the mark only in older ones.</summary>
    internal bool LacksDurableMark => _mark != 0 && _durable < _segments[^1].Number;

    /// <inheritdoc cref="WalOptions.Hold"/>
    internal WalHold? Hold => _options.Hold;

    /// <summary>Gets each file that <see cref="DropBefore"/> has deleted. Closing it is what takes the time.</summary>
    internal Action<IDisposable>? CloseDropped { get; set; }

    /// <summary>Opens or creates the log in a directory, giving what it holds to <paramref name="visitor"/> first.</summary>
    /// <remarks>If the result is a refusal, what the visitor was given is a prefix of the log and must not be used.</remarks>
    public static WalOpenResult Open(IDisk disk, string directory, WalOptions options, WalVisitor visitor)
    {
        disk.CreateDirectory(directory);
        var replay = new WalReplay(disk, directory, visitor) { MayEndInZeros = options.MayPreallocate };
        if (replay.Run() is { } refusal)
        {
            return new WalOpenResult.Refused(refusal);
        }

        if (replay.TornBytes > 0)
        {
            options.BeforeTornTailIsCut?.Invoke();
        }

        // A segment whose creation the crash hit is on disk but not part of the log.
        foreach (var name in disk.List(directory))
        {
            var isUnfinished = WalSegment.TryParse(name, out var number) && !replay.Segments.Exists(s => s.Number == number);
            if (isUnfinished || name == WalCut.Name)
            {
                disk.Delete($"{directory}/{name}");
                disk.SyncDirectory(directory);
            }
        }

        var wal = new Wal(disk, directory, options, replay);
        return new WalOpenResult.Opened(
            wal, new WalRecovery(wal.FirstLsn, wal.NextLsn, replay.Mark, replay.TornBytes, replay.TornAt));
    }

    /// <summary>Adds a record, of two parts written one after the other, to the waiting group; returns its LSN.</summary>
    public ulong Append(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest = default)
    {
        ThrowIfFailed();
        var length = (long)head.Length + rest.Length;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, WalOptions.MaxRecordBytes);
        if (_count > 0 && _length + length > _options.GroupBytes && !_rolling)
        {
            WriteGroup(GroupKind.Append);
        }

        var record = Reserve(sizeof(uint) + (int)length);
        BinaryPrimitives.WriteUInt32LittleEndian(record, (uint)length);
        head.CopyTo(record[sizeof(uint)..]);
        rest.CopyTo(record[(sizeof(uint) + head.Length)..]);
        _count++;
        return NextLsn++;
    }

    /// <summary>Voids all records from <paramref name="lsn"/> on; takes effect on disk with the next <see cref="Commit"/>.</summary>
    /// <param name="lsn">From <see cref="FirstLsn"/> to <see cref="NextLsn"/>.</param>
    public void TruncateFrom(ulong lsn)
    {
        ThrowIfFailed();
        ArgumentOutOfRangeException.ThrowIfLessThan(lsn, FirstLsn);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lsn, NextLsn);
        if (lsn == NextLsn)
        {
            return;
        }

        if (_count > 0)
        {
            WriteGroup(GroupKind.Append);
        }

        NextLsn = _groupFirst = lsn;
        DurableLsn = Math.Min(DurableLsn, lsn - 1);
    }

    /// <summary>Hands the waiting records to the kernel in one write; with <paramref name="sync"/> they, and all before, are durable on return.</summary>
    /// <param name="sync">Whether to sync.</param>
    /// <param name="mark">A number kept with the group and given back by <see cref="Open"/>; not written by itself.</param>
    public void Commit(bool sync, ulong mark = 0)
    {
        ThrowIfFailed();
        _mark = mark;
        if (_count > 0 || _groupFirst != _writtenNext)
        {
            WriteGroup(GroupKind.Append, preallocates: sync && _options.PreallocatesOnSync);
        }

        if (sync)
        {
            Sync();
        }
    }

    /// <summary>At a clean shutdown: a last group that names all before it durable, so that damage to any of it is told from a torn tail.</summary>
    public void Seal(ulong mark)
    {
        Commit(sync: true, mark);
        WriteGroup(GroupKind.Append);
        Guard(() => CutZeros(_file, _end, _zeroedEnd));
        Sync();
    }

    /// <summary>Deletes the oldest segments that hold no valid record at or above <paramref name="lsn"/>.</summary>
    /// <remarks>Works in whole files: <see cref="FirstLsn"/> may stay below <paramref name="lsn"/>. The newest segment always stays.</remarks>
    public void DropBefore(ulong lsn)
    {
        ThrowIfFailed();
        while (_segments.Count > 1 && _segments[0].LiveLast < lsn)
        {
            // What made its records void may be a truncation that is not durable yet.
            Sync();

            // Durably one after the other: a disk that forgot the first deletion and not the second would leave a gap.
            Guard(() =>
            {
                var path = PathOf(_segments[0].Name);
                var held = CloseDropped is not null && _disk.Exists(path) ? _disk.Open(path, create: false) : null;
                Drop(_segments[0].Name, new(FirstLsn, _segments[0].LiveLast));
                if (held is not null)
                {
                    CloseDropped!(held);
                }
            });
            FirstLsn = Math.Max(FirstLsn, Math.Min(_segments[0].LiveLast + 1, NextLsn));
            _segments.RemoveAt(0);
        }
    }

    /// <summary>Ends the newest segment, so that <see cref="DropBefore"/> can delete all records so far.</summary>
    internal void StartSegment()
    {
        Commit(sync: true, _mark);
        if (_end > SegmentHeader.Size)
        {
            Roll();
        }
    }

    /// <summary>Durably voids all records, waiting ones too, and restarts the log at <paramref name="nextLsn"/>.</summary>
    public void Reset(ulong nextLsn, ulong mark = 0)
    {
        ThrowIfFailed();
        ArgumentOutOfRangeException.ThrowIfZero(nextLsn);
        Guard(() => _options.Hold?.Restart());
        Empty();
        NextLsn = FirstLsn = _groupFirst = nextLsn;
        _mark = mark;
        WriteGroup(GroupKind.Reset);
        Roll();
        DropBefore(ulong.MaxValue);
    }

    /// <summary>Removes the records after <paramref name="lsn"/> from the files, which then read as if they had never
    /// had them. All records must be durable. A crash leaves a prefix of the log that includes that LSN.</summary>
    /// <exception cref="DiskFailure">The disk failed.</exception>
    /// <exception cref="IOException">The cut could not be prepared, and the log is unchanged.</exception>
    internal void CutAfter(ulong lsn)
    {
        ThrowIfFailed();
        ThrowIfBusy();
        Invariant.Check(DurableLsn == NextLsn - 1, "only a durable WAL is cut", DurableLsn, NextLsn - 1);
        Invariant.Check(lsn + 1 >= FirstLsn && lsn < DurableLsn, "a WAL is cut before one of its records", lsn, FirstLsn);
        var segment = _segments.Find(each => each.LiveLast > lsn)!;
        var cut = PrepareCut(segment, lsn);
        Guard(() =>
        {
            _file.Dispose();
            for (; _segments[^1] != segment; _segments.RemoveAt(_segments.Count - 1))
            {
                // Durably one after the other, newest first: a gap would look like damage.
                _disk.Delete(PathOf(_segments[^1].Name));
                _disk.SyncDirectory(_directory);
            }

            if (cut.IsCopied)
            {
                _disk.Rename(PathOf(WalCut.Name), PathOf(segment.Name));
                _disk.SyncDirectory(_directory);
            }

            _file = _disk.Open(PathOf(segment.Name), create: false);
            _file.Truncate(cut.Length);
            _file.Sync();
        });
        (_number, _previous, _durable) = (cut.NextNumber, cut.Previous, cut.NextNumber - 1);
        _end = _zeroedEnd = _syncedEnd = cut.Length;
        NextLsn = _writtenNext = _groupFirst = lsn + 1;
        DurableLsn = segment.LiveLast = lsn;
        _handed = (_durable, lsn);
    }

    /// <summary>Closes the file. Waiting records are lost: only <see cref="Commit"/> writes.</summary>
    public void Dispose() => _file.Dispose();

    private void Drop(string name, HeldSegment records)
    {
        if (_options.Hold?.TryTake(name, records) != true)
        {
            _disk.Delete(PathOf(name));
        }

        _disk.SyncDirectory(_directory);
    }

    private WalCut PrepareCut(WalSegment segment, ulong lsn)
    {
        try
        {
            using var source = _disk.Open(PathOf(segment.Name), create: false);
            return WalCut.Prepare(source, () => _disk.Open(PathOf(WalCut.Name), create: true), _salt, lsn);
        }
        catch (IOException error) when (error is not DiskFailure)
        {
            _disk.Delete(PathOf(WalCut.Name));
            throw;
        }
    }

    private void WriteGroup(GroupKind kind, bool preallocates = false)
    {
        ThrowIfBusy();
        if (IsFull && _options.RollsByItself)
        {
            Roll();
        }

        var write = SealGroup(kind, preallocates);
        try
        {
            write.Run();
        }
        catch (IOException error)
        {
            throw Fail(error);
        }

        EndWrite(write);
    }

    /// <summary>Closes the waiting group and gives it its place in the segment. New records wait in another buffer.</summary>
    private WalWrite SealGroup(GroupKind kind, bool preallocates)
    {
        if (kind == GroupKind.Reset || _groupFirst < _writtenNext)
        {
            var kept = kind == GroupKind.Reset ? 0 : _groupFirst - 1;
            _segments.ForEach(segment => segment.LiveLast = Math.Min(segment.LiveLast, kept));
            DurableLsn = Math.Min(DurableLsn, kept); // A roll may have synced the records that this group voids.
        }

        var counted = _groupFirst + (ulong)_count;
        Invariant.Check(counted == NextLsn, "a WAL group ends at the newest record", counted, NextLsn);
        Invariant.Check(_groupFirst <= _writtenNext || kind == GroupKind.Reset, "the WAL has no gap");
        Invariant.Check(DurableLsn < _groupFirst, "a WAL record is durable only once written", DurableLsn, _groupFirst);

        var body = _buffer.AsSpan(GroupHeader.Size, _length - GroupHeader.Size);
        var header = new GroupHeader(
            kind, _count, body.Length, Crc32C.Of(body, _salt), _previous, _number, _groupFirst, _durable, _mark);
        _previous = header.Write(_buffer, _salt);
        var write = new WalWrite(_file, _end, _buffer, _length, preallocates ? ZerosBehind(_end + _length) : 0);
        _number++;
        _end += _length;
        _zeroedEnd = Math.Max(_zeroedEnd, _end + write.Zeros);
        _writtenNext = _groupFirst = NextLsn;
        _segments[^1].LiveLast = NextLsn - 1;
        (_buffer, _spare, IsWriting) = (_spare ?? new byte[4096], null, true);
        Empty();
        return write;
    }

    /// <summary>None for large groups: writing their bytes twice costs more than the metadata does.</summary>
    private int ZerosBehind(long end) => end <= _zeroedEnd || _length > WalWrite.MaxZeros / 8 ? 0
        : (int)Math.Clamp(_options.SegmentBytes - end, 0, WalWrite.MaxZeros);

    /// <summary>Only the newest segment of a running log may end in zeros.</summary>
    private static void CutZeros(IDiskFile file, long end, long zeroedEnd)
    {
        if (zeroedEnd > end)
        {
            file.Truncate(end);
        }
    }

    private void Empty() => (_length, _count) = (GroupHeader.Size, 0);

    private void Sync()
    {
        if (_durable == _number - 1)
        {
            return;
        }

        try
        {
            _file.Sync();
        }
        catch (IOException error)
        {
            throw Fail(error);
        }

        _durable = _number - 1;
        DurableLsn = _writtenNext - 1;
    }

    /// <summary>Begins a new segment. The old one is synced first, so only the newest can have a torn tail.</summary>
    private void Roll()
    {
        if (_zeroedEnd > _end)
        {
            Guard(() => CutZeros(_file, _end, _zeroedEnd));
            Guard(_file.Sync);
        }

        Sync();
        Guard(() =>
        {
            _file.Dispose();
            _file = Create();
        });
    }

    private IDiskFile Create()
    {
        var segment = new WalSegment(_number, _writtenNext - 1);
        var file = Create(segment, new SegmentHeader(_number, _writtenNext, _previous, _salt));
        _segments.Add(segment);
        _end = _zeroedEnd = SegmentHeader.Size;
        return file;
    }

    private IDiskFile Create(WalSegment segment, SegmentHeader first)
    {
        Span<byte> header = stackalloc byte[SegmentHeader.Size];
        first.Write(header);
        var file = _disk.Open(PathOf(segment.Name), create: true);
        file.Write(0, header);
        file.Sync();
        _disk.SyncDirectory(_directory);
        return file;
    }

    /// <summary>
    /// What was read may be in the page cache only: before a header says that it is durable, it has to be. A sync alone does not see to that if
    /// one had failed in the process before this one: its pages are clean since, readable, and on no disk (Rebello et al., 2020, section 3).
    /// </summary>
    private static void Rewrite(IDiskFile file, long start, long end)
    {
        var bytes = new byte[Math.Min(end - start, 1 << 20)];
        for (var offset = start; offset < end;)
        {
            var count = file.Read(offset, bytes.AsSpan(0, (int)Math.Min(bytes.Length, end - offset)));
            file.Write(offset, bytes.AsSpan(0, count));
            offset += count;
        }
    }

    private Span<byte> Reserve(int count)
    {
        if (_buffer.Length - _length < count)
        {
            var needed = (long)_length + count;
            var most = needed <= _options.GroupBytes ? _options.GroupBytes : Array.MaxLength;
            Array.Resize(ref _buffer, (int)Math.Min(Math.Max(2L * _buffer.Length, needed), most));
        }

        var span = _buffer.AsSpan(_length, count);
        _length += count;
        return span;
    }

    private string PathOf(string name) => $"{_directory}/{name}";

    private void Guard(Action action)
    {
        try
        {
            action();
        }
        catch (IOException error)
        {
            throw Fail(error);
        }
    }

    /// <summary>From here on every call throws.</summary>
    internal DiskFailure Fail(IOException error) =>
        _failure = error as DiskFailure ?? new DiskFailure($"The log in '{_directory}' cannot be written: {error.Message}", error);

    private void ThrowIfFailed()
    {
        if (_failure is not null)
        {
            throw new DiskFailure($"The log in '{_directory}' refuses everything since the disk failed: {_failure.Message}", _failure);
        }
    }
}
