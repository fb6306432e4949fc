using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Values of one field with their times, in memory. A text's value is its place (high half) and length in the buffer's own bytes.</summary>
internal sealed class ColumnBuffer
{
    private long[] _times = [];
    private ulong[] _values = [];
    private byte[] _texts = [];
    private int _textBytes;

    public int Count { get; private set; }

    public ReadOnlySpan<long> Times => _times.AsSpan(0, Count);

    public ReadOnlySpan<ulong> Values => _values.AsSpan(0, Count);

    public void Clear() => (Count, _textBytes) = (0, 0);

    /// <summary>Empties it, and leaves its arrays to others.</summary>
    public void Release()
    {
        Clear();
        Replace([], []);
    }

    public void Add(long time, ulong value)
    {
        if (Count == _times.Length)
        {
            Reserve(Count + 1);
        }

        _times[Count] = time;
        _values[Count++] = value;
    }

    /// <summary>Adds a value of another buffer.</summary>
    public void Add(ColumnBuffer other, int index, FieldType type)
    {
        var value = other._values[index];
        Add(other._times[index], type == FieldType.Text ? Keep(other.Text(value)) : value);
    }

    /// <summary>Adds values, as many as there are times.</summary>
    public void Add(ReadOnlySpan<long> times, ReadOnlySpan<ulong> values)
    {
        Reserve(Count + times.Length);
        times.CopyTo(_times.AsSpan(Count));
        values[..times.Length].CopyTo(_values.AsSpan(Count));
        Count += times.Length;
    }

    /// <summary>Whether a value means one of the buffer's texts.</summary>
    public bool HasText(ulong value) => (value >> 32) + (uint)value <= (ulong)_textBytes;

    public ReadOnlySpan<byte> Text(ulong value) => _texts.AsSpan((int)(value >> 32), (int)value);

    /// <summary>Takes out what was added with a time from one to another, both included.</summary>
    public void Remove(long fromNs, long toNs)
    {
        var kept = 0;
        for (var i = 0; i < Count; i++)
        {
            if (_times[i] < fromNs || _times[i] > toNs)
            {
                (_times[kept], _values[kept]) = (_times[i], _values[i]);
                kept++;
            }
        }

        Count = kept;
    }

    /// <summary>Sorts by time; of values with one time the last that was added stays.</summary>
    public void Sort()
    {
        var order = new (long Time, int Index)[Count];
        for (var i = 0; i < Count; i++)
        {
            order[i] = (_times[i], i);
        }

        Array.Sort(order);
        var values = _values;
        _values = BlockArrays.Rent<ulong>(_times.Length);
        var kept = 0;
        for (var i = 0; i < order.Length; i++)
        {
            if (i + 1 == order.Length || order[i].Time != order[i + 1].Time)
            {
                (_times[kept], _values[kept]) = (order[i].Time, values[order[i].Index]);
                kept++;
            }
        }

        Count = kept;
    }

    /// <summary>Of the values from one to another, that not included, the first that is not before a time.</summary>
    public int FirstAt(long timeNs, int low, int high)
    {
        var found = _times.AsSpan(low, high - low).BinarySearch(timeNs);
        return low + (found < 0 ? ~found : found);
    }

    /// <summary>The first that is after a time.</summary>
    public int FirstAfter(long timeNs, int low, int high) => timeNs == long.MaxValue ? high : FirstAt(timeNs + 1, low, high);

    private void Reserve(int count)
    {
        if (_times.Length < count)
        {
            var room = Math.Max(Math.Max(16, count), 2 * _times.Length);
            var (times, values) = (BlockArrays.Rent<long>(room), BlockArrays.Rent<ulong>(room));
            Times.CopyTo(times);
            Values.CopyTo(values);
            Replace(times, values);
        }
    }

    private void Replace(long[] times, ulong[] values)
    {
        BlockArrays.Return(_times);
        BlockArrays.Return(_values);
        (_times, _values) = (times, values);
    }

    /// <summary>Adds a text and returns the value that means it.</summary>
    public ulong Keep(ReadOnlySpan<byte> text)
    {
        if (_texts.Length - _textBytes < text.Length)
        {
            Array.Resize(ref _texts, Math.Max(2 * _texts.Length, _textBytes + text.Length));
        }

        text.CopyTo(_texts.AsSpan(_textBytes));
        var place = ((ulong)_textBytes << 32) | (uint)text.Length;
        _textBytes += text.Length;
        return place;
    }
}
