using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>The memory that a store reuses from one flush to the next.</summary>
/// <param name="count">See <see cref="IStoreHost.CountMemtable"/>.</param>
internal sealed class FlushSpace(Action<long>? count = null)
{
    public ArrayStock<long> Chunks { get; } = new(MemtableArena.ChunkWords, count);

    public ArrayStock<Memtable.Slot> Pages { get; } = new(Memtable.PageSlots, count);

    /// <summary>See <see cref="SealTask"/>. Both batches are empty between flushes.</summary>
    public OrderedBatch Ahead { get; private set; } = new();

    public OrderedBatch Last { get; private set; } = new();

    /// <summary>Keeps no more than the next flush may need within its limit. No flush is under way.</summary>
    public void Limit(long memtableBytes)
    {
        Chunks.Keep(memtableBytes / (sizeof(long) * MemtableArena.ChunkWords));
        if (Ahead.HeldBytes + Last.HeldBytes > memtableBytes / 4)
        {
            (Ahead, Last) = (new OrderedBatch(), new OrderedBatch());
        }
    }

    /// <summary>Lets go of what a burst of writes needed. No flush is under way.</summary>
    public void Trim()
    {
        Chunks.Clear();
        Pages.Clear();
        (Ahead, Last) = (new OrderedBatch(), new OrderedBatch());
    }
}
