using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>The memory that a store reuses from one flush to the next.</summary>
internal sealed class FlushSpace
{
    public ArrayStock<long> Chunks { get; } = new(MemtableArena.ChunkWords);

    public ArrayStock<Memtable.Slot> Pages { get; } = new(Memtable.PageSlots);

    /// <summary>See <see cref="SealTask"/>. Both batches are empty between flushes.</summary>
    public OrderedBatch Ahead { get; private set; } = new();

    public OrderedBatch Last { get; private set; } = new();

    /// <summary>Lets go of what a burst of writes needed. No flush is under way.</summary>
    public void Trim()
    {
        Chunks.Clear();
        Pages.Clear();
        (Ahead, Last) = (new OrderedBatch(), new OrderedBatch());
    }
}
