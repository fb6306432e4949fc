namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>A pointer to one struct on the native heap. Its owner frees it.</summary>
internal readonly unsafe struct Native<T>
    where T : unmanaged
{
    private readonly T* _address;

    public Native(T value)
    {
        _address = (T*)SlabHeap.Allocate(sizeof(T));
        *_address = value;
    }

    private Native(T* address) => _address = address;

    public bool Exists => _address != null;

    public ref T Value => ref *_address;

    /// <summary>Bytes allocated, without what the struct points to.</summary>
    public long Bytes => Exists ? SlabHeap.RoundUp(sizeof(T)) : 0;

    /// <summary>For a field of <typeparamref name="T"/> itself: the runtime cannot always load such a cycle.</summary>
    public nint Untyped => (nint)_address;

    public static Native<T> FromUntyped(nint address) => new((T*)address);

    public void Free() => SlabHeap.Free((byte*)_address, sizeof(T));

    /// <summary>The same struct, perhaps at a new address. This pointer is invalid afterwards.</summary>
    public Native<T> Defragment() => new((T*)SlabHeap.Defragment((byte*)_address, sizeof(T)));
}
