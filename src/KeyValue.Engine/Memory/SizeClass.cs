using System.Numerics;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>The slabs of one block size. Sizes rise by 2 bytes up to 128, then in 16 steps per doubling.</summary>
internal sealed unsafe class SizeClass
{
    public const int Largest = 4 << 20;

    private const int Smallest = 8;
    private const int FineLimit = 128;
    private const int StepBits = 4;

    private readonly Lock _gate = new();
    private readonly PageHeap _heap;
    private readonly int _size;
    private readonly int _pages;
    private readonly int _blocks;

    /// <summary>The slabs with free blocks, as a ring. Blocks come from this one.</summary>
    private Slab* _current;
    private long _slabs;
    private long _used;

    public SizeClass(PageHeap heap, int size)
    {
        (_heap, _size) = (heap, size);
        _pages = Math.Max(4, (size + Segment.PageSize - 1) / Segment.PageSize);
        while (_pages * Segment.PageSize % size > _pages * Segment.PageSize / 16)
        {
            _pages++;
        }

        _blocks = _pages * Segment.PageSize / size;
    }

    public long UsedBytes => Volatile.Read(ref _used) * _size;

    /// <summary>Bytes of the slabs that would be saved if blocks were packed tightly.</summary>
    public long ReclaimableBytes =>
        Math.Max(0, (Volatile.Read(ref _slabs) * _blocks) - Volatile.Read(ref _used)) / _blocks * _blocks * _size;

    public static int IndexOf(int size)
    {
        if (size <= FineLimit)
        {
            return (Math.Max(size, Smallest) - Smallest + 1) >> 1;
        }

        var shift = BitOperations.Log2((uint)size - 1) - StepBits;
        return ((FineLimit - Smallest) / 2) + 1 + ((shift - 4) << StepBits) + ((size - 1) >> shift);
    }

    /// <summary>The block size for a request. A multiple of 8 or of 64 stays one, and so is aligned to it.</summary>
    public static int RoundUp(int size)
    {
        var step = size <= FineLimit ? 2 : 1 << (BitOperations.Log2((uint)size - 1) - StepBits);
        return (Math.Max(size, Smallest) + step - 1) & -step;
    }

    public byte* Allocate()
    {
        lock (_gate)
        {
            if (_current == null)
            {
                Link(_heap.Take(_pages));
                _current->BlockSize = _size;
                _slabs++;
            }

            var block = _current->Pop();
            _used++;
            if (_current->Used == _blocks)
            {
                Unlink(_current);
            }

            return block;
        }
    }

    public void Free(byte* block)
    {
        var slab = Segment.SlabOf(block);
        lock (_gate)
        {
            HeapChecks.Returning(slab, block, _size);
            if (slab->Used == _blocks)
            {
                Link(slab);
            }

            slab->Push(block);
            _used--;
            if (slab->Used > 0)
            {
                return;
            }

            Unlink(slab);
            _slabs--;
        }

        _heap.Return(slab);
    }

    /// <summary>Whether moving this block helps to empty a sparse slab. The answer is only a hint.</summary>
    public bool IsSparse(byte* block)
    {
        var slab = Segment.SlabOf(block);
        return slab != _current && slab->Used * 8L < _blocks * 7L;
    }

    /// <summary>Adds a slab at the end, so that it has time to drain.</summary>
    private void Link(Slab* slab)
    {
        if (_current == null)
        {
            _current = slab->Next = slab->Previous = slab;
            return;
        }

        slab->Next = _current;
        slab->Previous = _current->Previous;
        _current->Previous = slab->Previous->Next = slab;
    }

    private void Unlink(Slab* slab)
    {
        slab->Previous->Next = slab->Next;
        slab->Next->Previous = slab->Previous;
        if (_current == slab)
        {
            _current = slab->Next == slab ? null : slab->Next;
        }
    }
}
