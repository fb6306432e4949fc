namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>A pointer to a reference-counted block of items. Only a sole owner may change it.</summary>
/// <remarks>Owners are added under the slot's lock, but any thread may release its reference.</remarks>
internal readonly unsafe struct Shared
{
    private readonly Header* _header;

    private Shared(Header* header) => _header = header;

    public bool Exists => _header != null;

    /// <summary>Items in use.</summary>
    public ref int Count => ref _header->Count;

    /// <summary>For a node of a tree: the levels below it.</summary>
    public int Height => _header->Height;

    public bool HasOtherOwners => Volatile.Read(ref _header->Owners) > 1;

    /// <summary>Bytes allocated, without what the items point to.</summary>
    public long Bytes => _header->Size;

    /// <summary>An empty block with one owner and at least this capacity.</summary>
    public static Shared Create<T>(int capacity, int height = 0)
        where T : unmanaged
    {
        // Blocks whose size is a multiple of eight are aligned, as the atomic counter needs.
        var size = SlabHeap.RoundUp((sizeof(Header) + ((long)capacity * sizeof(T)) + 7) & ~7L);
        var header = (Header*)SlabHeap.Allocate(size);
        *header = new Header { Owners = 1, Size = checked((int)size), Height = height };
        return new Shared(header);
    }

    public Span<T> Items<T>()
        where T : unmanaged => Room<T>()[.._header->Count];

    /// <summary>The items and the spare capacity.</summary>
    public Span<T> Room<T>()
        where T : unmanaged => new(_header + 1, (int)((uint)(_header->Size - sizeof(Header)) / (uint)sizeof(T)));

    /// <summary>A new block with one owner and the same items.</summary>
    public Shared Copy<T>(int capacity)
        where T : unmanaged
    {
        var copy = Create<T>(capacity, Height);
        Items<T>().CopyTo(copy.Room<T>());
        copy.Count = Count;
        return copy;
    }

    /// <summary>A copy with one owner and exactly the same allocation size.</summary>
    public Shared Copy()
    {
        var copy = (Header*)SlabHeap.Allocate(Bytes);
        Buffer.MemoryCopy(_header, copy, Bytes, Bytes);
        copy->Owners = 1;
        return new Shared(copy);
    }

    public void Retain() => Interlocked.Increment(ref _header->Owners);

    /// <summary>Drops a reference. If it was the last, the caller must <see cref="Free"/> the block.</summary>
    public bool Leave() => !HasOtherOwners || Interlocked.Decrement(ref _header->Owners) == 0;

    /// <summary>Drops a reference to a block whose items own no memory.</summary>
    public void Release()
    {
        if (Leave())
        {
            Free();
        }
    }

    public void Free() => SlabHeap.Free((byte*)_header, Bytes);

    /// <summary>The same block, at a new address perhaps, unless it has other owners.</summary>
    public Shared Defragment() => HasOtherOwners ? this : new((Header*)SlabHeap.Defragment((byte*)_header, Bytes));

    private struct Header
    {
        public int Owners;
        public int Count;
        public int Size;
        public int Height;
    }
}
