using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>Syncing, rolling and trimming without holding the owner up: each in a Begin, a <see cref="WalTask"/> and an <see cref="End"/>.</summary>
internal sealed partial class Wal
{
    private const int RollSyncBytes = 256 << 10;
    private const int MostSyncsBeforeRoll = 3;

    private WalTask? _task;
    private long _syncedEnd; // where the segment ended when the last sync began
    private int _syncsWhileFull;
    private bool _rolling;

    /// <summary>The segment has reached its size: the next commit rolls, or is to be preceded by <see cref="BeginRoll"/> (<see cref="WalOptions.RollsByItself"/>).</summary>
    public bool IsFull => _end >= _options.SegmentBytes;

    /// <summary>All records up to this LSN are with the kernel.</summary>
    public ulong WrittenLsn => _handed.Lsn;

    /// <summary>Bytes of records that wait for <see cref="Commit"/>.</summary>
    public int WaitingBytes => _length - GroupHeader.Size;

    /// <summary>
    /// The segment is full, but a sync should come before the roll: commits go on during a sync and not during a roll,
    /// which then has little left to write. Only a few times in a row, since writers may keep up with any disk.
    /// </summary>
    internal bool WantsSyncBeforeRoll =>
        IsFull && _durable != _number - 1 && _end - _syncedEnd > RollSyncBytes && _syncsWhileFull < MostSyncsBeforeRoll;

    /// <summary>Between <see cref="BeginWrite"/> and <see cref="EndWrite"/>.</summary>
    internal bool IsWriting { get; private set; }

    /// <summary>As <see cref="Commit"/> without a sync, but the caller runs the write, while records may be appended.</summary>
    /// <param name="preallocates">A sync follows. It is cheaper if the file has its blocks and its length already.</param>
    internal WalWrite BeginWrite(bool preallocates)
    {
        ThrowIfFailed();
        ThrowIfBusy();
        return SealGroup(GroupKind.Append, preallocates && _options.MayPreallocate);
    }

    /// <summary>The write has run.</summary>
    internal void EndWrite(in WalWrite write)
    {
        (_handed, IsWriting) = ((_number - 1, _writtenNext - 1), false);
        _spare = write.Buffer.Length > KeptBufferBytes ? null : write.Buffer;
        if (_length == GroupHeader.Size && _spare?.Length > _buffer.Length)
        {
            (_buffer, _spare) = (_spare, _buffer); // A log that appends nothing during a write needs one large buffer.
        }
    }

    /// <summary>Makes what is written now durable; records may be appended and committed meanwhile. Null if it all is.</summary>
    public WalTask? BeginSync()
    {
        ThrowIfFailed();
        ThrowIfRolling();
        if (_durable == _handed.Group)
        {
            return null;
        }

        (_syncedEnd, _syncsWhileFull) = (_end, IsFull ? _syncsWhileFull + 1 : 0);
        var file = _file;
        return _task = new WalTask(() =>
        {
            file.Sync();
            return null;
        })
        { Group = _handed.Group, Lsn = _handed.Lsn };
    }

    /// <summary>Begins a new segment: syncs the old one, so that only the newest can have a torn tail, then creates the file.</summary>
    public WalTask BeginRoll()
    {
        ThrowIfFailed();
        ThrowIfBusy();
        (_rolling, _syncedEnd, _syncsWhileFull) = (true, 0, 0);
        var (file, end, zeroedEnd) = (_file, _end, _zeroedEnd);
        var segment = new WalSegment(_number, _writtenNext - 1);
        var header = new SegmentHeader(_number, _writtenNext, _previous, _salt);
        return _task = new WalTask(() =>
        {
            CutZeros(file, end, zeroedEnd);
            file.Sync();
            file.Dispose();
            return Create(segment, header);
        })
        { Group = _number - 1, Lsn = _writtenNext - 1, Segment = segment };
    }

    /// <summary>As <see cref="DropBefore"/>; null if there is nothing to delete. Only for a log that is never truncated.</summary>
    public WalTask? BeginDrop(ulong lsn)
    {
        ThrowIfFailed();
        ThrowIfRolling();
        var dropped = new List<(string Name, HeldSegment Records)>();
        while (_segments.Count > 1 && _segments[0].LiveLast < lsn)
        {
            dropped.Add((_segments[0].Name, new(FirstLsn, _segments[0].LiveLast)));
            FirstLsn = Math.Max(FirstLsn, Math.Min(_segments[0].LiveLast + 1, NextLsn));
            _segments.RemoveAt(0);
        }

        if (dropped.Count == 0)
        {
            return null;
        }

        return _task = new WalTask(() =>
        {
            foreach (var (name, records) in dropped)
            {
                // Durably one after the other, oldest first: a gap would look like damage.
                Drop(name, records);
            }

            return null;
        })
        { Group = _durable, Lsn = DurableLsn };
    }

    /// <summary>How many segments <see cref="BeginDrop"/> would delete for this LSN.</summary>
    internal int SegmentsBefore(ulong lsn)
    {
        var count = 0;
        while (count < _segments.Count - 1 && _segments[count].LiveLast < lsn)
        {
            count++;
        }

        return count;
    }

    /// <summary>The LSN for which <see cref="BeginDrop"/> deletes so many of the oldest segments.</summary>
    internal ulong LsnAfter(int segments) => segments == 0 ? 0 : _segments[segments - 1].LiveLast + 1;

    /// <summary>The task has run: what it did counts from here on.</summary>
    public void End(WalTask task)
    {
        if (!ReferenceEquals(task, _task))
        {
            throw new InvalidOperationException("Not the task that this log waits for.");
        }

        _task = null;
        _durable = Math.Max(_durable, task.Group);
        DurableLsn = Math.Max(DurableLsn, task.Lsn);
        Invariant.Check(_durable <= _handed.Group, "a WAL sync covers only written groups", _durable, _handed.Group);
        if (task.Segment is { } segment)
        {
            _rolling = false;
            _file = task.File!;
            _segments.Add(segment);
            _end = _zeroedEnd = SegmentHeader.Size;
        }
    }

    private void ThrowIfBusy()
    {
        ThrowIfRolling();
        Invariant.Check(!IsWriting, "the WAL writes one group at a time");
    }

    private void ThrowIfRolling() => Invariant.Check(!_rolling, "nothing is written to the WAL while it begins a segment");
}
