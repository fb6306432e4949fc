using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Trefoil.Storage.Ordered;

/// <summary>Changes that are applied together, later ones over earlier ones. Reuse it with <see cref="Clear"/>: nothing is allocated per change.</summary>
/// <remarks>
/// It is kept in RocksDB's own form (sequence u64, count u32, then per change a kind, a varint length and the key, and for a put a varint
/// length and the value; the form of its log, stable since LevelDB), so a batch crosses into the library in one call, not in one per key.
/// </remarks>
internal sealed class OrderedBatch
{
    internal const byte PutKind = 1;
    internal const byte DeleteKind = 0;
    private const int HeaderSize = 12;
    private const int MarkerSize = 1 + 1 + 1 + sizeof(ulong); // a put of eight bytes under the empty key
    private const int Start = MarkerSize + HeaderSize;
    private const int KeptBytes = 16 << 20;
    private const int DoubledBytes = 4 << 20; // A larger buffer grows by a quarter.
    private byte[] _buffer = new byte[4096];
    private byte[] _sorted = [];
    private Change[] _changes = [];
    private int _length = Start;

    /// <summary>Changes so far.</summary>
    public int Count { get; private set; }

    /// <summary>Bytes that the changes take.</summary>
    public int Bytes => _length - Start;

    /// <summary>The memory of its arrays.</summary>
    public long HeldBytes => (long)_buffer.Length + _sorted.Length + ((long)Unsafe.SizeOf<Change>() * _changes.Length);

    /// <summary>With this batch the store contains the log up to here; not 0 and above the store's, or 0 to leave that as it is.</summary>
    public ulong AppliedLsn { get; set; }

    /// <summary>
    /// The changes in RocksDB's form, behind the marker (the store's own pair, under the empty key that callers cannot use) if there is one. Room
    /// for it is kept before the changes; without it the header moves up.
    /// </summary>
    internal ReadOnlySpan<byte> Representation
    {
        get
        {
            var marked = AppliedLsn != 0;
            var bytes = _buffer.AsSpan(0, _length)[(marked ? 0 : MarkerSize)..];
            bytes[..sizeof(ulong)].Clear();
            BinaryPrimitives.WriteInt32LittleEndian(bytes[sizeof(ulong)..], Count + (marked ? 1 : 0));
            if (marked)
            {
                (bytes[HeaderSize], bytes[HeaderSize + 1], bytes[HeaderSize + 2]) = (PutKind, 0, sizeof(ulong));
                BinaryPrimitives.WriteUInt64LittleEndian(bytes[(HeaderSize + 3)..], AppliedLsn);
            }

            return bytes;
        }
    }

    /// <summary>Gives the key this value. An empty value is a value.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => value.CopyTo(Put(key, value.Length));

    /// <summary>Gives the key a value of this length and returns where to write it, before the next change.</summary>
    public Span<byte> Put(ReadOnlySpan<byte> key, int valueLength)
    {
        ArgumentOutOfRangeException.ThrowIfZero(key.Length, nameof(key));
        ArgumentOutOfRangeException.ThrowIfNegative(valueLength);
        return Add(PutKind, key, valueLength);
    }

    /// <summary>Takes the key's value away, if there is one.</summary>
    public void Delete(ReadOnlySpan<byte> key)
    {
        ArgumentOutOfRangeException.ThrowIfZero(key.Length, nameof(key));
        Add(DeleteKind, key, -1);
    }

    /// <summary>
    /// Sorts the changes by key and keeps the last of each, which has the same effect. RocksDB then inserts each key
    /// next to the one before, where it would search for every one from the top of its skip list.
    /// </summary>
    public void Sort()
    {
        if (_changes.Length < Count)
        {
            _changes = Uncleared<Change>(Math.Max(Count, 2 * _changes.Length));
        }

        var at = Start;
        var reader = Read();
        for (var i = 0; reader.MoveNext(); i++)
        {
            var next = _length - reader.Left;
            _changes[i] = new Change(Change.HeadOf(reader.Key), at, next - at, Start + reader.KeyOffset, reader.Key.Length);
            at = next;
        }

        var changes = _changes.AsSpan(0, Count);
        changes.Sort(new ByKey(_buffer));
        if (_sorted.Length < _length)
        {
            _sorted = Uncleared<byte>((int)Math.Min(_buffer.Length, _length + (_length / 8L)));
        }

        at = Start;
        for (var i = 0; i < changes.Length; i++)
        {
            var change = changes[i];
            if (i + 1 < changes.Length && KeyOf(change).SequenceEqual(KeyOf(changes[i + 1])))
            {
                Count--;
                continue;
            }

            _buffer.AsSpan(change.At, change.Length).CopyTo(_sorted.AsSpan(at));
            at += change.Length;
        }

        (_buffer, _sorted, _length) = (_sorted, _buffer, at);
    }

    /// <summary>Forgets all changes and the LSN.</summary>
    public void Clear()
    {
        (_length, Count, AppliedLsn) = (Start, 0, 0);
        if (_buffer.Length > KeptBytes)
        {
            (_buffer, _sorted, _changes) = (new byte[4096], [], []);
        }
    }

    /// <summary>Batches come in the order of the log; anything else is misuse.</summary>
    internal void ThrowUnlessAfter(ulong appliedLsn)
    {
        if (AppliedLsn != 0 && AppliedLsn <= appliedLsn)
        {
            throw new InvalidOperationException($"The batch goes up to LSN {AppliedLsn}, and the store has applied {appliedLsn} already.");
        }
    }

    /// <summary>The changes, in order.</summary>
    internal Reader Read() => new(_buffer.AsSpan(Start, _length - Start));

    private ReadOnlySpan<byte> KeyOf(Change change) => _buffer.AsSpan(change.KeyAt, change.KeyLength);

    private Span<byte> Add(byte kind, ReadOnlySpan<byte> key, int valueLength)
    {
        var size = 1L + VarintSize(key.Length) + key.Length + (valueLength < 0 ? 0 : VarintSize(valueLength) + valueLength);
        Reserve(size);
        _buffer[_length++] = kind;
        Varint(key.Length);
        key.CopyTo(_buffer.AsSpan(_length));
        _length += key.Length;
        Count++;
        if (valueLength < 0)
        {
            return default;
        }

        Varint(valueLength);
        var value = _buffer.AsSpan(_length, valueLength);
        _length += valueLength;
        return value;
    }

    private void Reserve(long size)
    {
        if (_buffer.Length - _length < size)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(_length + size, Array.MaxLength, nameof(size));
            var grown = (long)_buffer.Length + (_buffer.Length < DoubledBytes ? _buffer.Length : _buffer.Length / 4);
            var larger = Uncleared<byte>((int)Math.Min(Math.Max(grown, _length + size), Array.MaxLength));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            _buffer = larger;
        }
    }

    /// <summary>A thread that clears a large array cannot be suspended, so a collection would stop all others that long.</summary>
    private static T[] Uncleared<T>(int length) => GC.AllocateUninitializedArray<T>(length);

    private static int VarintSize(int value) => (Math.Max(1, 32 - BitOperations.LeadingZeroCount((uint)value)) + 6) / 7;

    private void Varint(int value)
    {
        var rest = (uint)value;
        for (; rest >= 0x80; rest >>= 7)
        {
            _buffer[_length++] = (byte)(rest | 0x80);
        }

        _buffer[_length++] = (byte)rest;
    }

    /// <summary>Where a change stands in the buffer.</summary>
    private readonly record struct Change(UInt128 Head, int At, int Length, int KeyAt, int KeyLength)
    {
        /// <summary>The first bytes of a key as a number, zeros behind a shorter one: where two differ, so do the keys, in the same order.</summary>
        public static UInt128 HeadOf(ReadOnlySpan<byte> key)
        {
            Span<byte> head = stackalloc byte[2 * sizeof(ulong)];
            head.Clear();
            key[..Math.Min(key.Length, head.Length)].CopyTo(head);
            return BinaryPrimitives.ReadUInt128BigEndian(head);
        }
    }

    private readonly struct ByKey(byte[] buffer) : IComparer<Change>
    {
        public int Compare(Change x, Change y)
        {
            if (x.Head != y.Head)
            {
                return x.Head < y.Head ? -1 : 1;
            }

            var order = buffer.AsSpan(x.KeyAt, x.KeyLength).SequenceCompareTo(buffer.AsSpan(y.KeyAt, y.KeyLength));
            return order != 0 ? order : x.At.CompareTo(y.At);
        }
    }

    /// <summary>Walks over the changes of a batch.</summary>
    [SuppressMessage("Performance", "CA1815", Justification = "nobody compares readers")]
    internal ref struct Reader(ReadOnlySpan<byte> rest)
    {
        private readonly int _all = rest.Length;
        private ReadOnlySpan<byte> _rest = rest;

        /// <summary>Bytes behind the change.</summary>
        public readonly int Left => _rest.Length;

        /// <summary>Where the key begins, from the beginning of all changes.</summary>
        public int KeyOffset { get; private set; }

        public bool IsDelete { get; private set; }

        public ReadOnlySpan<byte> Key { get; private set; }

        public ReadOnlySpan<byte> Value { get; private set; }

        public bool MoveNext()
        {
            if (_rest.IsEmpty)
            {
                return false;
            }

            IsDelete = _rest[0] == DeleteKind;
            _rest = _rest[1..];
            Key = Take();
            KeyOffset = _all - _rest.Length - Key.Length;
            Value = IsDelete ? default : Take();
            return true;
        }

        private ReadOnlySpan<byte> Take()
        {
            var (length, shift, at) = (0, 0, 0);
            for (byte next = 0x80; next >= 0x80; shift += 7)
            {
                next = _rest[at++];
                length |= (next & 0x7F) << shift;
            }

            var taken = _rest.Slice(at, length);
            _rest = _rest[(at + length)..];
            return taken;
        }
    }
}
