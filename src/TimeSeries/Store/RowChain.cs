using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>What came for one series since the last flush, as it came: points and deletions.</summary>
/// <remarks>
/// A chain of segments in a <see cref="MemtableArena"/>, each a <see cref="SegmentHeader"/> and rows that never change.
/// A row is the number of its shape and its LSN as varints, then the tags
/// and the bytes of <see cref="PackedWord"/>s: the time and a value per field.
/// LSN and time count from <see cref="Memtable.FirstLsn"/> and <see cref="Memtable.BaseNs"/>.
/// Shape 0 is a deletion, whose value is its last time. A reader stops at the first row above its LSN, so it sees
/// whole commits without a lock. A text's value is its address and length, see <see cref="Memtable.Text"/>.
/// A copied group is one row, whose two values are its last time and, like a text, its compressed body.
/// </remarks>
/// <param name="Series">Whose rows they are.</param>
/// <param name="First">The address of the first segment.</param>
internal readonly record struct RowChain(Series Series, int First);

/// <summary>The first word of a segment. Writing it publishes rows, or the next segment.</summary>
/// <remarks>The high half is the capacity of a last segment, or the negated address of the next.</remarks>
internal readonly record struct SegmentHeader(long Bits)
{
    /// <summary>Bytes of rows.</summary>
    public int Length => (int)Bits;

    /// <summary>Bytes that the last segment has room for.</summary>
    public int Capacity => (int)(Bits >> 32);

    /// <summary>The address of the next segment; 0 if there is none.</summary>
    public int Next => Math.Max(0, -Capacity);

    public static long Empty(int capacity) => (long)capacity << 32;

    public long Linked(int next) => Empty(-next) | (uint)Length;
}

/// <summary>Walks over the rows of a chain up to an LSN.</summary>
[SuppressMessage("Performance", "CA1815", Justification = "nobody compares readers")]
internal ref struct ChainReader(Memtable memtable, RowChain chain, ulong lsn)
{
    private int _next = chain.First;
    private ReadOnlySpan<byte> _bytes; // from the segment's first row to the end of its chunk
    private int _length; // of the segment
    private int _end; // of the row
    private int _tags;
    private int _place; // of the value that was read last
    private int _placeAt; // where its bytes are
    private int _number;
    private int _count = 1; // of the row's values

    /// <summary>Of a deletion the first time that it is about.</summary>
    public long Time { get; private set; }

    /// <summary>Of the record that the row came with.</summary>
    public ulong Lsn { get; private set; }

    /// <summary>Of the row's values; 0 where none are kept.</summary>
    public readonly ulong Version => memtable.VersionAt(Lsn);

    /// <summary>The fields of the row; null for a deletion, whose value is its last time.</summary>
    public RowShape? Shape { get; private set; }

    /// <summary>A value of the row. Ask in ascending order.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Value(int place)
    {
        _placeAt += PackedWord.Length(_bytes[(_tags + _place)..], place - _place);
        _place = place;
        return PackedWord.Read(_bytes[_placeAt..], _bytes[_tags + place]);
    }

    /// <summary>Whether the row, or the range of its group, meets some times. Ask before its values.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Overlaps(TimeBounds times) => Time <= times.LastNs && (Shape!.IsGroup ? Value(0) : Time) >= times.FirstNs;

    /// <summary>The rows of a group with so many of its first fields, until this thread unpacks the next.</summary>
    public RowGroup Unpack(int fields) =>
        GroupBatchReader.Unpack(memtable.Text((ulong)Value(1)), Shape!.Fields.AsSpan(0, fields));

    /// <summary>Goes to the next row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        if (_end == _length && !NextSegment())
        {
            return false;
        }

        var bytes = _bytes;
        var at = _end;
        var number = (int)Varint(bytes, ref at);
        Lsn = memtable.FirstLsn + Varint(bytes, ref at);
        if (Lsn > lsn)
        {
            (_next, _end) = (0, _length);
            return false;
        }

        if (number != _number)
        {
            (_number, Shape) = (number, number == 0 ? null : memtable.ShapeAt(number));
            _count = Shape is null ? 1 : Shape.IsGroup ? 2 : Shape.Fields.Length;
        }

        var count = _count;
        var timeAt = at + 1 + count;
        Time = memtable.BaseNs + PackedWord.Read(bytes[timeAt..], bytes[at]);
        (_tags, _place, _placeAt) = (at + 1, 0, timeAt + PackedWord.Length(bytes[at]));
        _end = _placeAt + PackedWord.Length(bytes[_tags..], count);
        return true;
    }

    /// <summary>Passes over the rows up to an LSN.</summary>
    public void Skip(ulong throughLsn)
    {
        while (_end < _length || NextSegment())
        {
            var at = _end;
            Varint(_bytes, ref at);
            if (memtable.FirstLsn + Varint(_bytes, ref at) > throughLsn)
            {
                return;
            }

            MoveNext();
        }
    }

    private bool NextSegment()
    {
        while (_end == _length && _next != 0)
        {
            var segment = memtable.Words[_next];
            var header = new SegmentHeader(Volatile.Read(ref segment[0]));
            _bytes = MemoryMarshal.AsBytes(segment[1..]);
            (_next, _length, _end) = (header.Next, header.Length, 0);
        }

        return _end < _length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Varint(ReadOnlySpan<byte> bytes, ref int at)
    {
        var value = 0ul;
        for (var shift = 0; ; shift += 7)
        {
            var next = bytes[at++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }
}
