using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>The values of one field of a series in a range of time, in blocks. One thread; dispose it before its reader.</summary>
/// <remarks>
/// Blocks do not overlap, and come in the order of time, or the latest first. Within a block times always ascend, each once. Whoever needs no single value
/// asks for <see cref="Summary"/>: of a flushed block that is wanted whole it is read, not computed, and nothing is unpacked. Spans live until <see cref="MoveNext"/>.
/// </remarks>
internal sealed class ColumnCursor : IDisposable
{
    private const int MaxValues = 4096; // of a block that comes from memory
    private readonly StoredColumn _stored;
    private readonly MemtableColumn _memtable;
    private readonly UnpackSpace _space;
    private readonly ColumnBuffer _unpacked;
    private readonly ColumnBuffer _united;
    private readonly bool _descending;
    private ColumnBuffer _block; // where the current values are, unless they are packed
    private int _start;
    private int _low; // the values of the memtable that did not come yet: from here
    private int _high; // to here
    private bool _isStored; // the block is the stored one
    private bool _isPacked; // and nobody asked for its values
    private bool _hasNext; // the stored column stands at a block that did not come yet
    private bool _ended; // it has no more
    private bool _isDisposed;

    internal ColumnCursor(FieldType type, UnpackSpace space, StoredColumn stored, MemtableColumn memtable, bool descending)
    {
        (Type, _space, _stored, _memtable, _descending) = (type, space, stored, memtable, descending);
        (_unpacked, _united) = (space.Rent(), space.Rent());
        (_block, _high) = (memtable.Values, memtable.Values.Count);
    }

    /// <summary>Which of the spans to read.</summary>
    public FieldType Type { get; }

    /// <summary>Values of this block, at least one.</summary>
    public int Count { get; private set; }

    /// <summary>The earliest time of this block, in nanoseconds since 1970.</summary>
    public long FirstTimeNs => _isStored ? _stored.FirstNs : Times[0];

    /// <summary>The latest time of this block.</summary>
    public long LastTimeNs => _isStored ? _stored.LastNs : Times[^1];

    /// <summary>What the values of this block come to.</summary>
    public BlockSummary Summary => _isStored && _stored.HasSummary ? _stored.Summary : BlockSummary.Of(Type, Times, Values);

    /// <summary>Nanoseconds since 1970.</summary>
    public ReadOnlySpan<long> Times => Unpacked.Times.Slice(_start, Count);

    /// <summary>The values of a float field.</summary>
    public ReadOnlySpan<double> Floats => MemoryMarshal.Cast<ulong, double>(Values);

    /// <summary>The values of an integer field; of a boolean one 0 and 1.</summary>
    public ReadOnlySpan<long> Integers => MemoryMarshal.Cast<ulong, long>(Values);

    /// <summary>The values of an unsigned field.</summary>
    public ReadOnlySpan<ulong> Unsigned => Values;

    private ReadOnlySpan<ulong> Values => Unpacked.Values.Slice(_start, Count);

    private ColumnBuffer Unpacked
    {
        get
        {
            if (_isPacked)
            {
                _stored.Unpack(_unpacked);
                _isPacked = false;
            }

            return _block;
        }
    }

    /// <summary>A value of a text field, in UTF-8.</summary>
    public ReadOnlySpan<byte> Text(int index) => Unpacked.Text(_block.Values[_start + index]);

    /// <summary>Goes to the next block; false at the end.</summary>
    public bool MoveNext()
    {
        (_isStored, _isPacked) = (false, false);
        while (HasStored())
        {
            // Values of the memtable that come before the whole stored block are blocks of their own.
            var outside = _descending ? _high - _memtable.Values.FirstAfter(_stored.LastNs, _low, _high) : _memtable.Values.FirstAt(_stored.FirstNs, _low, _high) - _low;
            if (outside > 0)
            {
                return Take(outside);
            }

            _hasNext = false;
            var inside = _descending ? _high - _memtable.Values.FirstAt(_stored.FirstNs, _low, _high) : _memtable.Values.FirstAfter(_stored.LastNs, _low, _high) - _low;
            if (inside == 0 && _memtable.IsUntouched(_stored.FirstNs, _stored.LastNs))
            {
                (_isStored, _isPacked, _block, _start, Count) = (true, true, _unpacked, 0, _stored.Count);
                return true;
            }

            if (Unite(inside))
            {
                return true;
            }
        }

        return Take(_high - _low);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        _stored.Dispose();
        _space.Return(_unpacked);
        _space.Return(_united);
        _space.Return(_memtable.Values);
    }

    private bool HasStored()
    {
        while (!_hasNext && !_ended)
        {
            _ended = !_stored.MoveNext() || (_descending && _stored.LastNs < _memtable.FromNs);
            _hasNext = !_ended && _stored.LastNs >= _memtable.FromNs && _stored.FirstNs <= _memtable.ToNs;
        }

        return _hasNext;
    }

    /// <summary>The next block is the next values of the memtable, at most so many.</summary>
    private bool Take(int count)
    {
        (_block, Count) = (_memtable.Values, Math.Min(count, MaxValues));
        _start = _descending ? _high - Count : _low;
        (_low, _high) = _descending ? (_low, _start) : (_low + Count, _high);
        return Count > 0;
    }

    /// <summary>The next block is what is left of the stored one, with the next values of the memtable over it; false if that is nothing.</summary>
    private bool Unite(int inside)
    {
        var next = _descending ? _high - inside : _low;
        var end = next + inside;
        (_low, _high) = _descending ? (_low, next) : (end, _high);
        _stored.Unpack(_unpacked);
        _united.Clear();
        for (var i = 0; i < _unpacked.Count; i++)
        {
            var time = _unpacked.Times[i];
            for (; next < end && _memtable.Values.Times[next] < time; next++)
            {
                _united.Add(_memtable.Values, next, Type);
            }

            if ((next == end || _memtable.Values.Times[next] != time) && _memtable.IsWanted(time))
            {
                _united.Add(_unpacked, i, Type);
            }
        }

        for (; next < end; next++)
        {
            _united.Add(_memtable.Values, next, Type);
        }

        (_block, _start, Count) = (_united, 0, _united.Count);
        return Count > 0;
    }
}
