using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>A few freed native blocks, kept for the next large string.</summary>
/// <remarks>A node's glibc unmaps them, and faulting their pages in again takes ten times as long as a copy.</remarks>
internal unsafe struct LargeBlocks
{
    public const int MinSize = 128 * 1024;
    private const int MaxCount = 8;

    private fixed long _addresses[MaxCount];
    private fixed long _sizes[MaxCount];
    private int _count;

    public long Bytes { get; private set; }

    /// <summary>Keeps the block, or frees it if all blocks together would exceed <paramref name="maxBytes"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Give(void* block, long size, long maxBytes)
    {
        if (_count == MaxCount || Bytes + size > maxBytes)
        {
            NativeMemory.Free(block);
            return;
        }

        _addresses[_count] = (long)block;
        _sizes[_count++] = size;
        Bytes += size;
    }

    /// <summary>The block that is nearest in size, for the caller to reallocate; null if there is none.</summary>
    public void* Take(long size)
    {
        if (_count == 0)
        {
            return null;
        }

        var best = 0;
        for (var i = 1; i < _count; i++)
        {
            best = Math.Abs(_sizes[i] - size) < Math.Abs(_sizes[best] - size) ? i : best;
        }

        var block = (void*)_addresses[best];
        Bytes -= _sizes[best];
        _addresses[best] = _addresses[--_count];
        _sizes[best] = _sizes[_count];
        return block;
    }

    public void Free()
    {
        while (_count > 0)
        {
            NativeMemory.Free(Take(0));
        }
    }
}
