using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A list: packed strings while they fit one chunk, otherwise a ring of chunks.</summary>
/// <remarks>Like Valkey's listpack and quicklist. <see cref="PackingLimits"/> bounds a chunk, and a longer element gets
/// its own. Both ends are reached in constant time, and an index by counting chunks from the nearer end. Not
/// thread-safe: guarded by the slot's lock.</remarks>
internal readonly struct ListValue(Entry entry) : IKeyedValue<ListValue>
{
    public int Count => IsChunked ? Chunks.Elements : State.Packed.Count;

    public long Bytes => entry.Bytes + (IsChunked ? State.Chunks.Bytes + Chunks.Bytes : State.Packed.Bytes);

    public bool IsChunked => State.Chunks.Exists;

    private ref ListChunks Chunks => ref State.Chunks.Value;

    public Entry Entry => entry;

    public ReadOnlySpan<byte> Key => entry.Key;

    private ref Header State => ref entry.Header<Header>();

    public static ListValue? Of(Entry entry) => entry.Exists && entry.Type == EntryType.List ? new(entry) : null;

    /// <summary>An empty value, which the caller owns.</summary>
    public static ListValue Create(ReadOnlySpan<byte> key, long expireAtMs = Entry.NoExpiry) =>
        new(Entry.Create(EntryType.List, key, default(Header), expireAtMs));

    public ListValue Copy(ReadOnlySpan<byte> key)
    {
        var copy = Create(key, entry.ExpireAtMs);
        copy.State.Packed = Strings(0).Copy();
        if (IsChunked)
        {
            copy.MakeChunked();
        }

        for (var chunk = 1; chunk < ChunkCount; chunk++)
        {
            copy.AddChunk(chunk, Strings(chunk).Copy());
        }

        return copy;
    }

    private int ChunkCount => IsChunked ? Chunks.Count : 1;

    /// <summary>The element at a position (0..<see cref="Count"/> − 1); valid until the next mutation.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        get
        {
            Locate(index, out var chunk, out var position);
            ref var strings = ref Strings(chunk);
            return strings.At(strings.OffsetOf(position));
        }
    }

    /// <summary>Inserts at an index (0..<see cref="Count"/>). The element must not point into this list.</summary>
    public void Insert(int index, ReadOnlySpan<byte> element, PackingLimits? limits = null)
    {
        limits ??= PackingLimits.Default;
        if (!IsChunked && PackedStrings.SizeOf(element.Length) > limits.ChunkBytes)
        {
            MakeChunked();
        }

        int chunk, position;
        if (index == Count)
        {
            chunk = ChunkCount - 1;
            position = Strings(chunk).Count;
        }
        else
        {
            Locate(index, out chunk, out position);
        }

        if (Fits(chunk, element, limits))
        {
            InsertIn(chunk, position, element);
            return;
        }

        // The chunk is full: make room before it, after it or in its middle.
        if (position == 0 && chunk > 0 && Fits(chunk - 1, element, limits))
        {
            InsertIn(chunk - 1, Strings(chunk - 1).Count, element);
            return;
        }

        if (position > 0 && position < Strings(chunk).Count)
        {
            AddChunk(chunk + 1, Split(chunk, position));
            if (!Fits(chunk, element, limits))
            {
                chunk++;
                position = 0;
            }
        }

        if (!Fits(chunk, element, limits))
        {
            chunk += position > 0 ? 1 : 0;
            AddChunk(chunk, EmptyChunk(element.Length, isAtEnd: index == 0 || index == Count, limits));
            position = 0;
        }

        InsertIn(chunk, position, element);
    }

    public void Replace(int index, ReadOnlySpan<byte> element, PackingLimits? limits = null)
    {
        limits ??= PackingLimits.Default;
        if (!IsChunked && !Fits(0, element, limits))
        {
            MakeChunked(); // As Valkey does, which decides before it knows what the element replaces.
        }

        Locate(index, out var chunk, out var position);
        ref var strings = ref Strings(chunk);
        var offset = strings.OffsetOf(position);
        var grown = PackedStrings.SizeOf(element.Length) - PackedStrings.SizeOf(strings.At(offset).Length);
        if (grown <= 0 || strings.Count == 1 || strings.End + grown <= limits.ChunkBytes)
        {
            var before = strings.Bytes;
            strings.Replace(offset, element);
            Changed(0, strings.Bytes - before);
            return;
        }

        RemoveRange(index, 1);
        Insert(index, element, limits);
    }

    /// <summary>Drops the ring when one half-full chunk is left. The margin avoids flapping at the limit.</summary>
    public void Shrink(PackingLimits limits)
    {
        if (IsChunked && Chunks.Count == 1 && Chunks[0].End <= limits.ChunkBytes / 2 && Count <= limits.ChunkElements / 2)
        {
            var only = Chunks[0];
            Chunks.Free();
            State.Chunks.Free();
            State = new Header { Packed = only };
        }
    }

    /// <summary>Removes a range and appends it to <paramref name="into"/>, if any. Whole chunks move without a
    /// copy.</summary>
    public void RemoveRange(int index, int count, ListValue? into = null)
    {
        if (count == 0)
        {
            return;
        }

        Locate(index, out var chunk, out var position);
        while (count > 0)
        {
            ref var strings = ref Strings(chunk);
            var taken = Math.Min(count, strings.Count - position);
            if (taken == strings.Count && IsChunked)
            {
                into?.TakeChunk(this, chunk);
                RemoveChunk(chunk);
            }
            else
            {
                into?.Append(strings, position, taken);
                var before = strings.Bytes;
                strings.Remove(strings.OffsetOf(position), taken);
                Changed(-taken, strings.Bytes - before);
                chunk++;
            }

            position = 0;
            count -= taken;
        }
    }

    public Enumerator GetEnumerator() => new(this, 0, forward: true);

    /// <summary>Enumerates from <paramref name="index"/> towards the tail or the head.</summary>
    public Enumerator From(int index, bool forward) => new(this, index, forward);

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    public ulong Defragment(ulong cursor)
    {
        if (IsChunked)
        {
            State.Chunks = State.Chunks.Defragment();
            Chunks.Defragment();
        }

        var end = Math.Min(cursor + 16, (ulong)ChunkCount);
        for (; cursor < end; cursor++)
        {
            Strings((int)cursor).Defragment();
        }

        return end % (ulong)ChunkCount;
    }

    public void FreeContents()
    {
        for (var chunk = 0; chunk < ChunkCount; chunk++)
        {
            Strings(chunk).Free();
        }

        if (IsChunked)
        {
            Chunks.Free();
            State.Chunks.Free();
        }
    }

    private ref PackedStrings Strings(int chunk)
    {
        ref var state = ref State;
        return ref state.Chunks.Exists ? ref state.Chunks.Value[chunk] : ref state.Packed;
    }

    private bool Fits(int chunk, ReadOnlySpan<byte> element, PackingLimits limits)
    {
        ref var strings = ref Strings(chunk);
        return strings.Count == 0
            || (strings.Count < limits.ChunkElements && strings.End + PackedStrings.SizeOf(element.Length) <= limits.ChunkBytes);
    }

    private void InsertIn(int chunk, int position, ReadOnlySpan<byte> element)
    {
        ref var strings = ref Strings(chunk);
        var before = strings.Bytes;
        strings.Insert(strings.OffsetOf(position), element);
        Changed(1, strings.Bytes - before);
    }

    private PackedStrings Split(int chunk, int position)
    {
        ref var strings = ref Strings(chunk);
        var before = strings.Bytes;
        var rest = strings.Split(position);
        Changed(-rest.Count, strings.Bytes - before);
        return rest;
    }

    private void Changed(int elements, long bytes)
    {
        if (IsChunked)
        {
            Chunks.Elements += elements;
            Chunks.ChunkBytes += bytes;
        }
    }

    /// <summary>A long list that grows at an end by small elements will probably fill the chunk.</summary>
    private PackedStrings EmptyChunk(int length, bool isAtEnd, PackingLimits limits)
    {
        PackedStrings strings = default;
        var fills = isAtEnd && ChunkCount >= 8 && limits.ListSize < 0 && length <= limits.ChunkBytes / 32;
        strings.Reserve(fills ? limits.ChunkBytes : 0);
        return strings;
    }

    private void MakeChunked()
    {
        var first = State.Packed;
        State = new Header { Chunks = new(default) };
        AddChunk(0, first);
    }

    private void AddChunk(int at, PackedStrings strings)
    {
        if (!IsChunked)
        {
            MakeChunked();
        }

        Chunks.Insert(at, strings);
        Changed(strings.Count, strings.Bytes);
    }

    /// <summary>Appends a chunk of another list, and leaves an empty one there.</summary>
    private void TakeChunk(ListValue other, int chunk)
    {
        var strings = other.Chunks[chunk];
        other.Chunks[chunk] = default;
        other.Changed(-strings.Count, -strings.Bytes);
        if (Count == 0)
        {
            State.Packed = strings;
        }
        else
        {
            AddChunk(ChunkCount, strings);
        }
    }

    private void Append(in PackedStrings strings, int position, int count)
    {
        for (var offset = strings.OffsetOf(position); count > 0; count--, offset = strings.Next(offset))
        {
            Insert(Count, strings.At(offset));
        }
    }

    private void RemoveChunk(int at)
    {
        if (Chunks.Count == 1)
        {
            FreeContents();
            State = default;
            return;
        }

        Changed(-Chunks[at].Count, -Chunks[at].Bytes);
        Chunks[at].Free();
        Chunks.RemoveAt(at);
    }

    private void Locate(int index, out int chunk, out int position)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
        chunk = 0;
        position = index;
        if (!IsChunked)
        {
            return;
        }

        ref var chunks = ref Chunks;
        if (index <= chunks.Elements / 2)
        {
            while (position >= chunks[chunk].Count)
            {
                position -= chunks[chunk++].Count;
            }

            return;
        }

        chunk = chunks.Count - 1;
        var first = chunks.Elements - chunks[chunk].Count;
        while (index < first)
        {
            first -= chunks[--chunk].Count;
        }

        position = index - first;
    }

    /// <summary>Enumerates elements. Valid until the next mutation.</summary>
    public ref struct Enumerator
    {
        private readonly ListValue _list;
        private readonly bool _forward;
        private int _chunk;
        private int _offset;
        private bool _started;

        internal Enumerator(ListValue list, int index, bool forward)
        {
            (_list, _forward) = (list, forward);
            if ((uint)index >= (uint)list.Count)
            {
                _chunk = list.ChunkCount;
                return;
            }

            list.Locate(index, out _chunk, out var position);
            _offset = list.Strings(_chunk).OffsetOf(position);
        }

        public readonly ReadOnlySpan<byte> Current => _list.Strings(_chunk).At(_offset);

        public readonly Enumerator GetEnumerator() => this;

        public bool MoveNext()
        {
            if (!_started)
            {
                _started = true;
                return _chunk < _list.ChunkCount;
            }

            return _forward ? Forward() : Backward();
        }

        private bool Forward()
        {
            ref var strings = ref _list.Strings(_chunk);
            _offset = strings.Next(_offset);
            if (_offset < strings.End)
            {
                return true;
            }

            _offset = 0;
            return ++_chunk < _list.ChunkCount;
        }

        private bool Backward()
        {
            if (_offset == 0)
            {
                if (--_chunk < 0)
                {
                    return false;
                }

                _offset = _list.Strings(_chunk).End;
            }

            _offset = _list.Strings(_chunk).Previous(_offset);
            return true;
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Header
    {
        public Native<ListChunks> Chunks;
        public PackedStrings Packed;
    }
}
