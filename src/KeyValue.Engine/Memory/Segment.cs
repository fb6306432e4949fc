namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>32 MiB of size-aligned address space, divided into pages. The first pages describe the slabs.</summary>
/// <remarks>A segment is never unmapped, so reading a stale address in it cannot fault. Prefetching relies on that.
/// <see cref="PageHeap"/> does the locking.</remarks>
internal sealed unsafe class Segment
{
    public const int Size = 32 << 20;
    public const int PageSize = 16 << 10;

    private const int Pages = Size / PageSize;
    private const int HeaderPages = (Pages * (sizeof(ushort) + Slab.DescriptorSize) / PageSize) + 1;

    // States of a page; 0 is clean.
    private const byte Dirty = 1;
    private const byte Used = 2;

    private readonly byte* _start = SystemMemory.Reserve(Size, Size);
    private readonly byte[] _states = new byte[Pages];
    private readonly int _number;
    private int _usedPages;
    private int _longestRunAtMost = Pages;

    public Segment(int number)
    {
        _number = number;
        _states.AsSpan(0, HeaderPages).Fill(Used);
        AdviseFresh();
    }

    /// <summary>Pages that are free but still resident.</summary>
    public int DirtyPages { get; private set; }

    public static Slab* SlabOf(byte* address)
    {
        var start = (byte*)((nuint)address & ~(nuint)(Size - 1));
        return Descriptors(start) + ((ushort*)start)[(nuint)(address - start) / PageSize];
    }

    /// <summary>A slab on the lowest run of this many free pages; null if there is none.</summary>
    public Slab* TryTake(int pages)
    {
        if (pages > _longestRunAtMost)
        {
            return null;
        }

        for (var at = 0; _states.AsSpan(at).IndexOfAnyExcept(Used) is >= 0 and var skipped;)
        {
            at += skipped;
            if (at + pages > Pages)
            {
                break;
            }

            var obstacle = _states.AsSpan(at, pages).LastIndexOf(Used);
            if (obstacle < 0)
            {
                return Take(at, pages);
            }

            at += obstacle;
        }

        _longestRunAtMost = pages - 1;
        return null;
    }

    /// <summary>Makes the slab's pages dirty.</summary>
    public void Return(Slab* slab)
    {
        _states.AsSpan((int)(slab - Descriptors(_start)), slab->Pages).Fill(Dirty);
        DirtyPages += slab->Pages;
        _usedPages -= slab->Pages;
        _longestRunAtMost = Pages;
    }

    /// <summary>Returns up to this many pages of the highest dirty run to the OS.</summary>
    public void Purge(int pages)
    {
        var end = _states.AsSpan().LastIndexOf(Dirty) + 1;
        var first = Math.Max(end - pages, _states.AsSpan(0, end).LastIndexOfAnyExcept(Dirty) + 1);
        _states.AsSpan(first..end).Clear();
        DirtyPages -= end - first;
        if (_usedPages == 0 && DirtyPages == 0)
        {
            SystemMemory.Discard(_start, Size);
            AdviseFresh();
            return;
        }

        // The kernel would fill the hole again to make a huge page.
        SystemMemory.UseHugePages(_start, Size, use: false);
        SystemMemory.Discard(_start + ((long)first * PageSize), (long)(end - first) * PageSize);
    }

    private static Slab* Descriptors(byte* start) => (Slab*)(start + (Pages * sizeof(ushort)));

    /// <summary>Huge pages save TLB misses, but would round a small store up by megabytes.</summary>
    private void AdviseFresh() => SystemMemory.UseHugePages(_start, Size, use: _number > 0);

    private Slab* Take(int first, int pages)
    {
        var states = _states.AsSpan(first, pages);
        DirtyPages -= states.Count(Dirty);
        _usedPages += pages;
        states.Fill(Used);
        new Span<ushort>((ushort*)_start + first, pages).Fill((ushort)first);
        var slab = Descriptors(_start) + first;
        *slab = new Slab { Start = _start + ((long)first * PageSize), Pages = (ushort)pages, Segment = _number };
        return slab;
    }
}
