namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>The process's allocator for keys and values. It is thread-safe. Callers keep their blocks' sizes.</summary>
internal static unsafe class SlabHeap
{
    /// <summary>Faulting in a block of this size page by page would stall other clients for milliseconds.</summary>
    private const long HugePagesFrom = 32 << 20;

    private static readonly PageHeap Pages = new();
    private static readonly SizeClass[] Classes = CreateClasses();
    private static long _hugeBytes;

    /// <summary>Bytes of all blocks in use.</summary>
    public static long AllocatedBytes => Classes.Sum(each => each.UsedBytes) + Volatile.Read(ref _hugeBytes);

    /// <summary>Allocated bytes plus the free blocks in their slabs.</summary>
    public static long ActiveBytes => Pages.UsedBytes + Volatile.Read(ref _hugeBytes);

    /// <summary>Active bytes plus free pages not yet returned to the OS.</summary>
    public static long ResidentBytes => ActiveBytes + Pages.DirtyBytes;

    /// <summary>What perfect defragmentation would save.</summary>
    public static long ReclaimableBytes => Classes.Sum(each => each.ReclaimableBytes);

    /// <summary>Bytes that the process can spare. Only <see cref="RequireRoom"/> checks it.</summary>
    public static long Limit { get; set; } = long.MaxValue;

    /// <summary>Call before any change or reply in work that can need far more memory than its request.</summary>
    /// <exception cref="InsufficientMemoryException">This many more bytes would exceed the limit.</exception>
    public static void RequireRoom(long bytes = 0)
    {
        if (ActiveBytes + bytes > Limit)
        {
            throw new InsufficientMemoryException("A value does not fit into the memory limit.");
        }
    }

    /// <summary>Bytes that a request of this size takes.</summary>
    public static long RoundUp(long size) => size <= SizeClass.Largest
        ? SizeClass.RoundUp((int)size)
        : (size + Segment.PageSize - 1) & -Segment.PageSize;

    /// <summary>An uninitialized block.</summary>
    public static byte* Allocate(long size)
    {
        byte* block;
        if (size <= SizeClass.Largest)
        {
            block = ClassOf(size).Allocate();
        }
        else
        {
            block = SystemMemory.Reserve(RoundUp(size), Segment.PageSize);
            Interlocked.Add(ref _hugeBytes, RoundUp(size));
            if (size >= HugePagesFrom)
            {
                SystemMemory.UseHugePages(block, RoundUp(size), use: true);
            }
        }

        HeapChecks.Allocated(block, size);
        return block;
    }

    public static void Free(byte* block, long size)
    {
        HeapChecks.Freeing(block, size);
        if (size <= SizeClass.Largest)
        {
            ClassOf(size).Free(block);
        }
        else
        {
            SystemMemory.Release(block, RoundUp(size));
            Interlocked.Add(ref _hugeBytes, -RoundUp(size));
        }
    }

    /// <summary>Moves a block out of a sparse slab. Returns its address, which may be the old one.</summary>
    public static byte* Defragment(byte* block, long size)
    {
        if (size > SizeClass.Largest || !(HeapChecks.MovesEverything || ClassOf(size).IsSparse(block)))
        {
            return block;
        }

        var moved = Allocate(size);
        Buffer.MemoryCopy(block, moved, size, size);
        Free(block, size);
        return moved;
    }

    /// <inheritdoc cref="PageHeap.Purge"/>
    public static bool Purge(bool keepReserve) => Pages.Purge(keepReserve);

    private static SizeClass ClassOf(long size) => Classes[SizeClass.IndexOf((int)size)];

    private static SizeClass[] CreateClasses()
    {
        List<SizeClass> classes = [];
        for (var size = SizeClass.RoundUp(1); size <= SizeClass.Largest; size = SizeClass.RoundUp(size + 1))
        {
            classes.Add(new SizeClass(Pages, size));
        }

        return [.. classes];
    }
}
