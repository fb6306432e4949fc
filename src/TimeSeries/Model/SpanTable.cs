using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>Numbers byte strings in the order they come, without an object for each.</summary>
internal sealed class SpanTable
{
    private const int Empty = 0;
    private int[] _slots = new int[64]; // number + 1; at most half of them are taken
    private (ulong Hash, int Start, int Length)[] _entries = new (ulong, int, int)[32];
    private byte[] _bytes = new byte[1024];
    private int _used;

    /// <summary>How many there are: also the number of the next.</summary>
    public int Count { get; private set; }

    /// <summary>The memory of its arrays.</summary>
    public long HeldBytes => ((long)sizeof(int) * _slots.Length) + (16L * _entries.Length) + _bytes.Length;

    /// <summary>The string of a number; valid until the next <see cref="Add"/>.</summary>
    public ReadOnlySpan<byte> this[int number] => _bytes.AsSpan(_entries[number].Start, _entries[number].Length);

    /// <summary>The number of a string; -1 if it has none.</summary>
    public int Find(ReadOnlySpan<byte> key)
    {
        var hash = Hash64.Of(key);
        for (var slot = (int)hash & (_slots.Length - 1); _slots[slot] != Empty; slot = (slot + 1) & (_slots.Length - 1))
        {
            var number = _slots[slot] - 1;
            if (_entries[number].Hash == hash && this[number].SequenceEqual(key))
            {
                return number;
            }
        }

        return -1;
    }

    /// <summary>Numbers a string that has no number yet.</summary>
    public int Add(ReadOnlySpan<byte> key)
    {
        if (Count == _entries.Length)
        {
            Array.Resize(ref _entries, 2 * Count);
            _slots = new int[4 * Count];
            for (var i = 0; i < Count; i++)
            {
                Place(i);
            }
        }

        if (_bytes.Length - _used < key.Length)
        {
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _used + key.Length));
        }

        key.CopyTo(_bytes.AsSpan(_used));
        _entries[Count] = (Hash64.Of(key), _used, key.Length);
        _used += key.Length;
        Place(Count);
        return Count++;
    }

    /// <summary>Forgets all strings and keeps the room.</summary>
    public void Clear()
    {
        Array.Clear(_slots);
        (Count, _used) = (0, 0);
    }

    private void Place(int number)
    {
        var slot = (int)_entries[number].Hash & (_slots.Length - 1);
        while (_slots[slot] != Empty)
        {
            slot = (slot + 1) & (_slots.Length - 1);
        }

        _slots[slot] = number + 1;
    }
}
