using System.Diagnostics;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Eviction;

/// <summary>Returns the memory of removed keys to the system: it purges free pages and defragments slabs.</summary>
internal sealed class MemoryUpkeep(Keyspace keys)
{
    private const int EvictionsPerStep = 4;
    private const int EvictionsPerLook = 64;

    private static readonly TimeSpan TickBudget = TimeSpan.FromMilliseconds(2);

    private readonly Defragmenter _defragmenter = new(keys);
    private long _activeBefore;
    private uint _evictions;

    /// <summary>The setting <c>activedefrag</c>.</summary>
    public bool Defragments { get; set; } = true;

    public bool IsDefragmenting => Defragments && _defragmenter.IsRunning;

    public void Tick()
    {
        var start = Stopwatch.GetTimestamp();
        bool HasTime() => Stopwatch.GetElapsedTime(start) < TickBudget;

        // A growing heap is about to reuse its free pages.
        var active = SlabHeap.ActiveBytes;
        while (active <= _activeBefore && SlabHeap.Purge(keepReserve: true) && HasTime())
        {
        }

        _activeBefore = active;
        while (Defragments && _defragmenter.StartIfNeeded() && _defragmenter.Step() && HasTime())
        {
        }
    }

    /// <summary>Eviction makes holes faster than the tick can close them, so it also defragments.</summary>
    public void Evicted()
    {
        var count = ++_evictions;
        if (Defragments && count % EvictionsPerStep == 0
            && (_defragmenter.IsRunning || (count % EvictionsPerLook == 0 && _defragmenter.StartIfNeeded())))
        {
            _defragmenter.Step();
        }
    }

    /// <summary>MEMORY PURGE. Slow, so do not call it on an I/O thread.</summary>
    public void Purge()
    {
        new Defragmenter(keys).RunPass();
        while (SlabHeap.Purge(keepReserve: false))
        {
        }
    }
}
