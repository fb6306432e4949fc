using System.Buffers;

namespace Trefoil.Wire;

/// <summary>
/// The shared pool, except for large buffers: it would keep one of each size for minutes, for each core.
/// </summary>
internal static class Buffers
{
    private const int MaxPooled = 4 << 20;

    public static byte[] Rent(int length) =>
        length <= MaxPooled ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);

    public static void Return(byte[] buffer)
    {
        if (buffer.Length <= MaxPooled)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
