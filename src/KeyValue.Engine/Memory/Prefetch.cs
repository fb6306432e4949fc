using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>Hints to the processor's cache. They never fault, and do nothing where .NET has no instruction.</summary>
internal static unsafe class Prefetch
{
    public static void Line(void* address)
    {
        if (Sse.IsSupported)
        {
            Sse.Prefetch0(address);
        }
    }

    /// <summary>The lock word and the first <paramref name="size"/> bytes of a managed object.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Object(object? instance, int size)
    {
        var start = (byte*)Unsafe.As<object?, nint>(ref instance) - sizeof(long);
        for (var at = 0; at < size; at += 64)
        {
            Line(start + at);
        }

        Line(start + size - 1);
    }
}
