using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>
/// The allocator of one state, in native memory. It counts bytes and keeps some freed blocks for reuse.
/// </summary>
internal unsafe struct LuaHeap
{
    private const int Step = 16;
    private const int Classes = 16;
    private const int MaxSpareBytes = 256 * 1024;
    private const int LargeGrowth = 64 * 1024;

    public long Used;
    public long Limit;

    /// <summary>A refusal is a <c>longjmp</c>, so this is set only while no managed frame is in its way.</summary>
    public bool MayRefuse;

    public bool IsKilled;
    public GCHandle<LuaState> Owner;
    public LargeBlocks Large;

    private long _spareBytes;
    private fixed long _spare[Classes + 1];

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    public static void* Allocate(void* data, void* block, nuint oldSize, nuint newSize)
    {
        var heap = (LuaHeap*)data;
        oldSize = block is null ? 0 : oldSize;
        return newSize > oldSize && heap->MayRefuse && heap->Refuses((long)(newSize - oldSize))
            ? null
            : heap->Move(block, oldSize, newSize);
    }

    /// <summary>Allocates, resizes or frees a block without a look at the limit. Null if the system refuses.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void* Move(void* block, nuint oldSize, nuint newSize)
    {
        void* moved = null;
        if (newSize != 0)
        {
            var isResized = newSize > Step * Classes && oldSize > Step * Classes
                && (oldSize >= LargeBlocks.MinSize || newSize < LargeBlocks.MinSize);
            moved = isResized ? Resize(block, newSize) : Take(newSize);
            if (moved is null)
            {
                return null;
            }

            if (isResized)
            {
                block = null;
            }
            else if (block is not null)
            {
                NativeMemory.Copy(block, moved, Math.Min(oldSize, newSize));
            }
        }

        if (block is not null)
        {
            Give(block, oldSize);
        }

        Used += (long)newSize - (long)oldSize;
        return moved;
    }

    public void FreeSpareBlocks()
    {
        for (var size = 1; size <= Classes; size++)
        {
            while (_spare[size] != 0)
            {
                var block = (long*)_spare[size];
                _spare[size] = *block;
                Free(block);
            }
        }

        _spareBytes = 0;
        Large.Free();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void* Resize(void* block, nuint size)
    {
        try
        {
            return NativeMemory.Realloc(block, size);
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Free(void* block) => NativeMemory.Free(block);

    /// <summary>
    /// Two things can keep a script from the hook for minutes: a full collection at each refusal, and a cycle of
    /// <c>__call</c>, which grows the stack within one instruction. So the allocator also asks whether to kill it.
    /// </summary>
    private readonly bool Refuses(long bytes) =>
        (bytes > Limit - Used || bytes >= LargeGrowth || IsKilled) && (Owner.Target.Poll() || bytes > Limit - Used);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void* Take(nuint bytes)
    {
        var size = (bytes + Step - 1) / Step;
        if (size > Classes || _spare[size] == 0)
        {
            return bytes < LargeBlocks.MinSize ? Resize(null, size * Step) : TakeLarge(bytes);
        }

        var block = (long*)_spare[size];
        _spare[size] = *block;
        _spareBytes -= (long)size * Step;
        return block;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void* TakeLarge(nuint bytes)
    {
        var spare = Large.Take((long)bytes);
        var block = Resize(spare, bytes);
        if (block is null)
        {
            Free(spare);
        }

        return block;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Give(void* block, nuint bytes)
    {
        if (bytes >= LargeBlocks.MinSize)
        {
            Large.Give(block, (long)bytes, Limit / 4);
            return;
        }

        var size = (bytes + Step - 1) / Step;
        if (size > Classes || _spareBytes >= MaxSpareBytes)
        {
            Free(block);
            return;
        }

        *(long*)block = _spare[size];
        _spare[size] = (long)block;
        _spareBytes += (long)size * Step;
    }
}
