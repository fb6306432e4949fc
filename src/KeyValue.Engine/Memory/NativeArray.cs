using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>An array on the native heap, with bounds checks. It is embedded in its owner, which frees it.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal unsafe struct NativeArray<T>
    where T : unmanaged
{
    private T* _items;

    public int Length { get; private set; }

    public readonly long Bytes => Length == 0 ? 0 : SlabHeap.RoundUp(Size);

    public readonly Span<T> Span => new(_items, Length);

    private readonly long Size => (long)Length * sizeof(T);

    public readonly ref T this[int index] => ref Span[index];

    /// <summary>Resizes to at least this many items, keeping the first ones. New items are uninitialized.</summary>
    public void Resize(int length)
    {
        var fitting = length == 0 ? 0 : SlabHeap.RoundUp((long)length * sizeof(T)) / sizeof(T);
        var resized = new NativeArray<T> { Length = (int)Math.Min(fitting, int.MaxValue) };
        if (resized.Length != Length)
        {
            resized._items = length == 0 ? null : (T*)SlabHeap.Allocate(resized.Size);
            Span[..Math.Min(Length, resized.Length)].CopyTo(resized.Span);
            Free();
            this = resized;
        }
    }

    public readonly NativeArray<T> Copy()
    {
        NativeArray<T> copy = default;
        copy.Resize(Length);
        Span.CopyTo(copy.Span);
        return copy;
    }

    /// <summary>Leaves an empty array.</summary>
    public void Free()
    {
        if (Length > 0)
        {
            SlabHeap.Free((byte*)_items, Size);
            this = default;
        }
    }

    public void Defragment() => _items = Length == 0 ? null : (T*)SlabHeap.Defragment((byte*)_items, Size);
}
