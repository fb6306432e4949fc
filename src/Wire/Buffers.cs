using System.Buffers;

namespace Trefoil.Wire;

/// <summary>
/// The shared pool, except for large buffers: it would keep one of each size for minutes, for each core.
/// </summary>
internal static class Buffers
{
    private const int MaxPooled = 4 << 20;

    public static byte[] Rent(int length)
    {
        try
        {
            return Take(length);
        }
        catch (OutOfMemoryException)
        {
            // Freed buffers count towards the heap limit until the collector returns them to the system. It does that
            // slowly, even when an allocation fails, unless the collection is aggressive.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            return Take(length);
        }
    }

    public static void Return(byte[] buffer)
    {
        if (buffer.Length <= MaxPooled)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static byte[] Take(int length) =>
        length <= MaxPooled ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
}
