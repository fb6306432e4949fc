using System.Buffers;
using System.Numerics;

namespace Trefoil.Wire;

/// <summary>
/// The shared pool, except for large buffers: it would keep one of each size for minutes, for each thread.
/// </summary>
internal static class Buffers
{
    private const int MaxPooled = 4 << 20;
    private const int MinChecked = 1 << 20;

    private static readonly long MaxKept = Math.Min(MaxPooled, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 1024);

    public static byte[] Rent(int length)
    {
        KeepHeadroom(length);
        return length <= MaxPooled ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
    }

    /// <summary>The length of the buffer that <see cref="Rent"/> returns. Pooled ones are powers of two.</summary>
    public static int RentedLength(int length) =>
        length <= MaxPooled ? (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(16, length)) : length;

    /// <summary>A buffer that is never pooled. It is not cleared.</summary>
    public static byte[] Allocate(int length)
    {
        KeepHeadroom(length);
        return GC.AllocateUninitializedArray<byte>(length);
    }

    public static void Return(byte[] buffer)
    {
        if (buffer.Length <= MaxPooled)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>As <see cref="Return"/>, but in a small heap a large buffer is left to the collector.</summary>
    /// <remarks>For buffers that pass between threads. The pool would keep 7 MiB for each, which nobody counts. This
    /// also takes those out of the pool that libraries have put there.</remarks>
    public static void Release(byte[] buffer)
    {
        if (buffer.Length <= MaxKept)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Keeps the buffers of earlier requests out of the last quarter of the heap.</summary>
    /// <remarks>Freed memory counts towards the heap limit until the collector returns it to the system. Only an
    /// aggressive collection does that at once. Otherwise any allocation may fail while most of the heap is free.
    /// </remarks>
    private static void KeepHeadroom(int length)
    {
        if (length < MinChecked)
        {
            return;
        }

        var last = GC.GetGCMemoryInfo();
        var limit = last.TotalAvailableMemoryBytes;
        var freed = last.TotalCommittedBytes - last.HeapSizeBytes + last.FragmentedBytes;
        var committed = freed + GC.GetTotalMemory(false);
        var isNearLimit = committed + length > limit / 4 * 3;
        var hasGarbage = committed - GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes > limit / 8;
        if (isNearLimit && hasGarbage)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }
}
