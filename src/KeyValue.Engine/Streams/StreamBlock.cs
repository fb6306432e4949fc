using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>One or more adjacent entries in one allocation. Its key is the ID that started it.</summary>
/// <remarks>
/// <code>
/// block = [header][field names of the first entry][trimmed bytes][entry] ...
/// entry = [length of the body * 2, + 1 if it has its own names][body][length of both, backwards]
/// body  = [ms - key's ms][seq, less the key's if the ms are equal][values, or packed fields]
/// </code>
/// Numbers are varints. Deleted entries leave no tombstone, but the header counts them and tracks the size that
/// Valkey's listpack would have. So blocks end where Valkey's do, and approximate trimming removes the same entries.
/// </remarks>
internal struct StreamBlock : ITreeItem<StreamId>
{
    private const int MaxListpackBytes = 1 << 30;

    /// <summary>The cap on a new block's initial capacity, which is the size of the full block before it.</summary>
    private const int MaxReserve = 4096;

    private Shared _data;

    public StreamId Key { get; private init; }

    public readonly int Count => Head.Count;

    /// <summary>The last ID that was appended, deleted or not.</summary>
    public readonly StreamId LastAppended => Head.LastAppended;

    public readonly long Bytes => _data.Bytes;

    public readonly ReadOnlySpan<byte> Names => _data.Room<byte>().Slice(HeaderBytes, Head.NamesLength);

    /// <summary>The offset of the first entry.</summary>
    public readonly int Start => Head.Start;

    /// <summary>The offset just past the last entry.</summary>
    public readonly int End => _data.Count;

    private static int HeaderBytes => Unsafe.SizeOf<Header>();

    private readonly ref Header Head => ref _data.Room<Header>()[0];

    public static StreamBlock Create(StreamId id, ReadOnlySpan<byte> packed, int reserve)
    {
        var fields = PackedFields.Of(packed);
        var start = HeaderBytes + fields.Names.Length;
        var capacity = Math.Max(start + EntryBytes(2 + fields.Values.Length), Math.Min(reserve, MaxReserve));
        var block = new StreamBlock { Key = id, _data = Shared.Create<byte>(capacity) };
        var names = PackedFields.ListpackBytes(fields.Names, out var count);
        block.Head = new Header
        {
            NamesLength = fields.Names.Length,
            Start = start,
            ListpackBytes = ListpackWriter.EmptyBytes + names + SizeOf(count) + SizeOf(0),
        };
        fields.Names.CopyTo(block._data.Room<byte>()[HeaderBytes..]);
        block._data.Count = start;
        block.Append(id, packed);
        return block;
    }

    public readonly bool HasRoomFor(PackedFields fields, StreamLimits limits)
    {
        ref var head = ref Head;
        var bytes = head.ListpackBytes + SizeOf(head.Count) + SizeOf(head.Appended - head.Count)
            + PackedFields.TextBytes(fields.Names) + PackedFields.TextBytes(fields.Values);
        return (limits.MaxBytes == 0 || bytes < limits.MaxBytes)
            && (limits.MaxEntries == 0 || head.Appended < limits.MaxEntries);
    }

    /// <summary>Whether the block and its RDB node would still fit an <c>int</c>, whatever the settings.</summary>
    public readonly bool CanHold(ReadOnlySpan<byte> packed) =>
        Head.ListpackBytes + (2L * packed.Length) < MaxListpackBytes;

    public void Append(StreamId id, ReadOnlySpan<byte> packed)
    {
        var fields = PackedFields.Of(packed);
        var hasNames = !fields.Names.SequenceEqual(Names);
        var contents = hasNames ? packed : fields.Values;
        var (ms, seq) = (id.Ms - Key.Ms, id.Ms == Key.Ms ? id.Seq - Key.Seq : id.Seq);
        var body = VarintBytes(ms) + VarintBytes(seq) + contents.Length;
        var entry = Extend(EntryBytes(body));
        var at = Put(entry, 0, ((ulong)body << 1) | (hasNames ? 1u : 0));
        at = Put(entry, Put(entry, at, ms), seq);
        contents.CopyTo(entry[at..]);
        at += contents.Length;
        Put(entry, at, (ulong)at);
        entry[at..].Reverse();

        ref var head = ref Head;
        head.ListpackBytes += PackedFields.ListpackBytes(fields.Values, out var count)
            + (hasNames ? PackedFields.ListpackBytes(fields.Names, out _) + SizeOf(count) : 0)
            + SizeOf(0) + SizeOf((long)ms) + SizeOf((long)(id.Seq - Key.Seq))
            + SizeOf(hasNames ? (2L * count) + 4 : count + 3);
        (head.LastAppended, head.Count, head.Appended) = (id, head.Count + 1, head.Appended + 1);
    }

    /// <summary>Reads the entry at an offset and advances the offset past it.</summary>
    public readonly StreamEntry Read(scoped ref int offset)
    {
        var reader = new ByteReader(_data.Items<byte>()[offset..]);
        var head = reader.Varint();
        var length = (int)(head >> 1);
        offset += EntryBytes(length);
        reader = new ByteReader(reader.Raw(length));
        var (ms, seq) = (reader.Varint(), reader.Varint());
        return new StreamEntry(
            new StreamId(Key.Ms + ms, ms == 0 ? Key.Seq + seq : seq),
            (head & 1) == 0 ? new PackedFields(Names, reader.Rest) : PackedFields.Of(reader.Rest));
    }

    /// <summary>The offset of the entry that ends at the given offset.</summary>
    public readonly int Before(int offset)
    {
        var bytes = _data.Items<byte>();
        var length = 0;
        for (var shift = 0; ; shift += 7)
        {
            length |= (bytes[--offset] & 0x7F) << shift;
            if (bytes[offset] < 0x80)
            {
                return offset - length;
            }
        }
    }

    /// <summary>The offset of the first entry at or above an ID, or <see cref="End"/>, and the count before.</summary>
    public readonly int Seek(StreamId id, out int skipped)
    {
        if (id > LastAppended)
        {
            skipped = Count;
            return End;
        }

        // Readers that keep up ask for the newest entries, so start at the end that is nearer by ID.
        var (first, last, sought) = Key.Ms == LastAppended.Ms
            ? (Key.Seq, LastAppended.Seq, id.Seq)
            : (Key.Ms, LastAppended.Ms, id.Ms);
        return id > Key && sought - first > last - sought ? SeekBack(id, out skipped) : SeekOn(id, out skipped);
    }

    /// <summary>Removes the first entries. At least one entry must remain.</summary>
    public void RemoveFirst(int count)
    {
        Own();
        Head.Count -= count;
        for (; count > 0; count--)
        {
            Read(ref Head.Start);
        }
    }

    /// <summary>Removes an existing entry, which must not be the only one.</summary>
    public void Remove(StreamId id)
    {
        Own();
        var start = Seek(id, out _);
        var end = start;
        Read(ref end);
        var bytes = _data.Items<byte>();
        bytes[end..].CopyTo(bytes[start..]);
        _data.Count -= end - start;
        Head.Count--;
        if (End < Bytes / 4)
        {
            Shrink();
        }
    }

    /// <summary>Frees spare capacity.</summary>
    public void Shrink()
    {
        if (_data.Room<byte>().Length - End > End / 16)
        {
            Resize(End);
        }
    }

    public readonly StreamBlock Copy() => this with { _data = _data.Copy() };

    public readonly void Retain() => _data.Retain();

    public readonly void Release() => _data.Release();

    public bool Defragment(ref DefragmentStep step, int depth)
    {
        _data = _data.Defragment();
        return true;
    }

    private static int SizeOf(long number) => ListpackWriter.BytesOfNumber(number);

    private static int VarintBytes(ulong value) => (BitOperations.Log2(value) / 7) + 1;

    private static int EntryBytes(int body)
    {
        var forward = VarintBytes((ulong)body << 1) + body;
        return forward + VarintBytes((ulong)forward);
    }

    private static int Put(Span<byte> into, int at, ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            into[at++] = (byte)(value | 0x80);
        }

        into[at] = (byte)value;
        return at + 1;
    }

    private readonly int SeekOn(StreamId id, out int skipped)
    {
        var offset = Start;
        skipped = 0;
        for (var next = offset; next < End && Read(ref next).Id < id; skipped++)
        {
            offset = next;
        }

        return offset;
    }

    private readonly int SeekBack(StreamId id, out int skipped)
    {
        var offset = End;
        for (skipped = Count; skipped > 0; skipped--)
        {
            var before = Before(offset);
            var next = before;
            if (Read(ref next).Id < id)
            {
                break;
            }

            offset = before;
        }

        return offset;
    }

    private Span<byte> Extend(int bytes)
    {
        if (End + (long)bytes > _data.Room<byte>().Length)
        {
            // Trimmed bytes are dropped here, so a capped stream in a single block does not grow forever.
            Own();
            var start = HeaderBytes + Head.NamesLength;
            _data.Items<byte>()[Start..].CopyTo(_data.Items<byte>()[start..]);
            (_data.Count, Head.Start) = (End - Start + start, start);
            Resize(checked(End + bytes + Math.Min(End / 2, 64 << 20)));
        }

        Own();
        _data.Count += bytes;
        return _data.Items<byte>()[^bytes..];
    }

    private void Own()
    {
        if (_data.HasOtherOwners)
        {
            Replace(_data.Copy());
        }
    }

    private void Resize(int capacity) => Replace(_data.Copy<byte>(capacity));

    private void Replace(Shared data)
    {
        _data.Release();
        _data = data;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Header
    {
        public StreamId LastAppended;
        public long Appended;

        /// <summary>Without the two counts at the listpack's start.</summary>
        public long ListpackBytes;
        public int Count;
        public int NamesLength;
        public int Start;
    }
}
