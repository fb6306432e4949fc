using System.Buffers.Binary;

namespace Trefoil.TimeSeries.Schema;

/// <summary>A sorted map from bytes to bytes, without an object for each entry. One owner.</summary>
/// <remarks>
/// An entry is the length of its key, the key and the value. The entries are in order in blocks, none of which is empty.
/// </remarks>
/// <param name="valueBytes">The length of every value.</param>
internal sealed class PackedMap(int valueBytes)
{
    private const int BlockBytes = 32 << 10;
    private const int GrowthBytes = 2 << 10;

    private readonly List<ArraySegment<byte>> _blocks = [];

    /// <summary>About the memory that it takes.</summary>
    public long Bytes { get; private set; }

    /// <summary>What an entry adds to <see cref="Bytes"/>, with its share of a block's free space.</summary>
    public static long CostOf(int keyBytes, int valueBytes) => (sizeof(int) + (long)keyBytes + valueBytes) * 9 / 8;

    /// <summary>The value of a key; false if it has none.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var isFound = Seek(key, out var block, out var at);
        value = isFound ? _blocks[block].AsSpan(at + sizeof(int) + key.Length, valueBytes) : [];
        return isFound;
    }

    /// <summary>The entries whose keys begin so, in order. The map must not change meanwhile.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> From(byte[] prefix)
    {
        for (Seek(prefix, out var block, out var at); block < _blocks.Count; (block, at) = (block + 1, 0))
        {
            for (var entries = _blocks[block]; at < entries.Count; at = Next(entries, at))
            {
                var key = entries.AsMemory(at + sizeof(int), KeyAt(entries, at).Length);
                if (!key.Span.StartsWith(prefix))
                {
                    yield break;
                }

                yield return (key, entries.AsMemory(Next(entries, at) - valueBytes, valueBytes));
            }
        }
    }

    /// <summary>Adds a key that it does not have.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Seek(key, out var block, out var at);
        if (_blocks.Count == 0)
        {
            _blocks.Add(ArraySegment<byte>.Empty);
        }

        var entry = Resize(block, at, sizeof(int) + key.Length + valueBytes)[at..];
        BinaryPrimitives.WriteInt32LittleEndian(entry, key.Length);
        key.CopyTo(entry[sizeof(int)..]);
        value.CopyTo(entry[(sizeof(int) + key.Length)..]);
        Bytes += CostOf(key.Length, valueBytes);
        SplitIfLong(block);
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (!Seek(key, out var block, out var at))
        {
            return;
        }

        Bytes -= CostOf(key.Length, valueBytes);
        var next = Next(_blocks[block], at);
        if (Resize(block, next, at - next).IsEmpty)
        {
            _blocks.RemoveAt(block);
        }
    }

    private static ReadOnlySpan<byte> KeyAt(ReadOnlySpan<byte> entries, int at) =>
        entries.Slice(at + sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(entries[at..]));

    private int Next(ReadOnlySpan<byte> entries, int at) => at + sizeof(int) + KeyAt(entries, at).Length + valueBytes;

    /// <summary>Finds where a key is, or belongs. True if it is there.</summary>
    private bool Seek(ReadOnlySpan<byte> key, out int block, out int at)
    {
        (block, at) = (0, 0);
        for (var last = _blocks.Count - 1; block < last;)
        {
            var middle = (block + last + 1) / 2;
            (block, last) = KeyAt(_blocks[middle], 0).SequenceCompareTo(key) <= 0 ? (middle, last) : (block, middle - 1);
        }

        ReadOnlySpan<byte> entries = _blocks.Count == 0 ? [] : _blocks[block].AsSpan();
        for (; at < entries.Length; at = Next(entries, at))
        {
            if (KeyAt(entries, at).SequenceCompareTo(key) is >= 0 and var order)
            {
                return order == 0;
            }
        }

        return false;
    }

    /// <summary>Moves what a block has from a place on by so many bytes, and returns its entries.</summary>
    private Span<byte> Resize(int block, int from, int by)
    {
        var (old, length) = (_blocks[block], _blocks[block].Count + by);
        var bytes = old.Array!;
        if (length > bytes.Length || length < bytes.Length / 2)
        {
            bytes = new byte[length + Math.Min(length / 2, GrowthBytes)];
            old.AsSpan(0, Math.Min(from, from + by)).CopyTo(bytes);
        }

        old.AsSpan(from).CopyTo(bytes.AsSpan(from + by));
        return _blocks[block] = new(bytes, 0, length);
    }

    private void SplitIfLong(int block)
    {
        var entries = _blocks[block];
        if (entries.Count <= BlockBytes)
        {
            return;
        }

        var middle = Next(entries, 0);
        while (middle < entries.Count && Next(entries, middle) <= entries.Count / 2)
        {
            middle = Next(entries, middle);
        }

        if (middle < entries.Count)
        {
            _blocks[block] = entries[..middle].ToArray();
            _blocks.Insert(block + 1, entries[middle..].ToArray());
        }
    }
}
