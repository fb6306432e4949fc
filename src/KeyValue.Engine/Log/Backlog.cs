using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>Receives one record under the backlog's lock. The span is valid only during the call.</summary>
internal delegate void RecordVisitor(ulong lsn, ReadOnlySpan<byte> record);

/// <summary>The newest WAL records in memory, framed for shipping, so that a briefly disconnected replica can catch up.
/// Thread-safe.</summary>
/// <remarks>A chunk is an eighth of the limit, at most 1 MiB; a longer record gets its own. The oldest chunk is dropped
/// once the rest still fills the limit. Without a WAL, a lagging replica or a snapshot transfer pins it, and up to
/// <see cref="MostTimesLimit"/> times the limit is kept. Beyond that, the replica needs a new snapshot.</remarks>
internal sealed class Backlog(ulong nextLsn, long limitBytes)
{
    private const int SmallestChunk = 1024;
    private const int LargestChunk = 1 << 20;
    private const int MostTimesLimit = 4;
    private const int OversizedStayMs = 5000;
    private const int LengthBytes = sizeof(uint);

    private readonly Lock _lock = new();
    private readonly List<Chunk> _chunks = [];
    private readonly Dictionary<ulong, ulong> _pins = [];
    private ulong _nextLsn = nextLsn;
    private long _bytes;
    private long _limitBytes = limitBytes;
    private ulong _retained = ulong.MaxValue;
    private byte[]? _spare;
    private (ulong Lsn, long SeenMs)? _oversized;

    /// <summary>The oldest retained LSN; the next LSN if the backlog is empty.</summary>
    public ulong FirstLsn
    {
        get
        {
            lock (_lock)
            {
                return _chunks.Count == 0 ? _nextLsn : _chunks[0].First;
            }
        }
    }

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Memory that pinned records may take, if that is more than <see cref="MostTimesLimit"/> allows.</summary>
    public long SpareBytes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>No record is dropped, so the limit only sizes the chunks.</summary>
    public bool KeepsAll { get; init; }

    /// <summary>The minimum number of bytes retained.</summary>
    public long LimitBytes
    {
        get => Volatile.Read(ref _limitBytes);
        set
        {
            lock (_lock)
            {
                _limitBytes = value;
                Trim();
            }
        }
    }

    /// <summary>Adds a record. LSNs must be consecutive.</summary>
    public void Append(ulong lsn, ReadOnlySpan<byte> record)
    {
        lock (_lock)
        {
            Invariant.Check(lsn == _nextLsn, "a record of the backlog follows the last one", lsn, _nextLsn - 1);
            var length = LengthBytes + record.Length;
            if (_chunks.Count == 0 || _chunks[^1].Room < length)
            {
                _chunks.Add(new Chunk(lsn, Take(length)));
            }

            _chunks[^1].Append(record);
            _nextLsn++;
            _bytes += length;
            Trim();
        }
    }

    /// <summary>Appends framed records from a cursor on, as <see cref="IReplicatedLog.Read"/> does. Returns the cursor
    /// unchanged if its record is not in the backlog.</summary>
    public LogCursor Read(LogCursor from, ulong lastLsn, int maxBytes, ByteWriter target)
    {
        lock (_lock)
        {
            while (maxBytes > 0 && from.Lsn <= lastLsn && Find(from.Lsn) is { } chunk && chunk.Has(from))
            {
                var bytes = chunk.Read(ref from, lastLsn, maxBytes);
                target.Raw(bytes);
                maxBytes -= bytes.Length;
            }
        }

        return from;
    }

    /// <summary>Visits about <paramref name="maxBytes"/> of records up to <paramref name="lastLsn"/>, and advances
    /// <paramref name="nextLsn"/> past them. False if the next record is no longer in the backlog.</summary>
    public bool Visit(ref ulong nextLsn, ulong lastLsn, int maxBytes, RecordVisitor visit)
    {
        lock (_lock)
        {
            while (maxBytes > 0 && nextLsn <= lastLsn)
            {
                if (Find(nextLsn) is not { } chunk)
                {
                    return false;
                }

                maxBytes -= chunk.Visit(ref nextLsn, lastLsn, maxBytes, visit);
            }
        }

        return true;
    }

    /// <summary>Replicas need the records from <paramref name="lsn"/> on, and no longer those before.</summary>
    public void Retain(ulong lsn)
    {
        lock (_lock)
        {
            _retained = lsn;
            Trim();
        }
    }

    /// <summary>A transfer needs the records from <paramref name="lsn"/> on.</summary>
    public void Pin(ulong transfer, ulong lsn)
    {
        lock (_lock)
        {
            _pins[transfer] = lsn;
        }
    }

    public void Unpin(ulong transfer)
    {
        lock (_lock)
        {
            _pins.Remove(transfer);
            Trim();
        }
    }

    /// <summary>Drops a record longer than the limit after a few seconds, even if no new records arrive.</summary>
    public void Tick(long nowMs)
    {
        if (Bytes <= Math.Max(LimitBytes, LargestChunk))
        {
            return;
        }

        lock (_lock)
        {
            if (_chunks is not [var oldest, ..] || oldest.Length <= Math.Max(_limitBytes, LargestChunk))
            {
                return;
            }

            if (_oversized is not var (lsn, seenMs) || lsn != oldest.First)
            {
                _oversized = (oldest.First, nowMs);
            }
            else if (Math.Abs(nowMs - seenMs) >= OversizedStayMs && !IsPinned(lsn))
            {
                _bytes -= oldest.Length;
                _chunks.RemoveAt(0);
            }
        }
    }

    /// <summary>Empties the backlog after a WAL reset. The next record has this LSN.</summary>
    public void Restart(ulong lsn)
    {
        lock (_lock)
        {
            _chunks.Clear();
            _bytes = 0;
            _nextLsn = lsn;
        }
    }

    private void Trim()
    {
        while (!KeepsAll && _chunks.Count > 1 && _bytes - _chunks[0].Length >= _limitBytes
            && (!IsPinned(_chunks[0].Last) || _bytes - _chunks[0].Length >= Math.Max(MostTimesLimit * _limitBytes, SpareBytes)))
        {
            _bytes -= _chunks[0].Length;
            _spare = _chunks[0].Bytes.Length <= LargestChunk ? _chunks[0].Bytes : _spare;
            _chunks.RemoveAt(0);
        }
    }

    private bool IsPinned(ulong lsn)
    {
        foreach (var (_, needed) in _pins)
        {
            if (needed <= lsn)
            {
                return true;
            }
        }

        return _retained <= lsn;
    }

    private byte[] Take(int length)
    {
        var size = Math.Max(length, (int)Math.Clamp(_limitBytes / 8, SmallestChunk, LargestChunk));
        var bytes = _spare?.Length == size ? _spare : new byte[size];
        _spare = null;
        return bytes;
    }

    private Chunk? Find(ulong lsn)
    {
        if (_chunks.Count == 0 || lsn < _chunks[0].First || lsn >= _nextLsn)
        {
            return null;
        }

        var (low, high) = (0, _chunks.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _chunks[middle].First <= lsn ? (middle, high) : (low, middle - 1);
        }

        return _chunks[low];
    }

    /// <summary>Consecutive records, with a sparse index of offsets to avoid a full scan.</summary>
    private sealed class Chunk(ulong first, byte[] bytes)
    {
        private const int RecordsPerMark = 64;
        private readonly List<int> _marks = [];
        private int _count;

        public ulong First => first;

        public ulong Last => first + (ulong)_count - 1;

        public byte[] Bytes => bytes;

        public int Length { get; private set; }

        public int Room => bytes.Length - Length;

        public void Append(ReadOnlySpan<byte> record)
        {
            if (_count++ % RecordsPerMark == 0)
            {
                _marks.Add(Length);
            }

            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(Length), (uint)record.Length);
            record.CopyTo(bytes.AsSpan(Length + LengthBytes));
            Length += LengthBytes + record.Length;
        }

        /// <summary>A cursor comes from a replica, so its offset may lie outside the record.</summary>
        public bool Has(LogCursor cursor) => cursor.Offset == 0 || cursor.Offset < FrameAt(PlaceOf(cursor.Lsn));

        public ReadOnlySpan<byte> Read(ref LogCursor cursor, ulong lastLsn, int maxBytes)
        {
            var at = PlaceOf(cursor.Lsn);
            var from = at + cursor.Offset;
            if (lastLsn >= Last && Length - from <= maxBytes)
            {
                cursor = new LogCursor(Last + 1, 0);
                return bytes.AsSpan(from, Length - from);
            }

            var to = from;
            while (cursor.Lsn <= Math.Min(Last, lastLsn) && to - from < maxBytes)
            {
                var end = at + FrameAt(at);
                if (end - from > maxBytes)
                {
                    to = from + maxBytes;
                    cursor = new LogCursor(cursor.Lsn, to - at);
                    break;
                }

                (at, to) = (end, end);
                cursor = new LogCursor(cursor.Lsn + 1, 0);
            }

            return bytes.AsSpan(from, to - from);
        }

        /// <summary>Returns the number of bytes visited.</summary>
        public int Visit(ref ulong nextLsn, ulong lastLsn, int maxBytes, RecordVisitor visit)
        {
            var from = PlaceOf(nextLsn);
            var at = from;
            for (var last = Math.Min(Last, lastLsn); nextLsn <= last && at - from < maxBytes; nextLsn++)
            {
                var end = at + FrameAt(at);
                visit(nextLsn, bytes.AsSpan(at + LengthBytes, end - at - LengthBytes));
                at = end;
            }

            return at - from;
        }

        private int PlaceOf(ulong lsn)
        {
            var number = (int)(lsn - first);
            var at = _marks[number / RecordsPerMark];
            for (var left = number % RecordsPerMark; left > 0; left--)
            {
                at += FrameAt(at);
            }

            return at;
        }

        private int FrameAt(int at) => LengthBytes + (int)BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(at));
    }
}
