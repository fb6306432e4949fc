using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>How much a store has removed, or how much of that has left its files.</summary>
/// <param name="Redactions">Their number.</param>
/// <param name="LastDrop">The LSN of the last drop of stray claims; 0 if there was none.</param>
internal sealed record Removed(long Redactions, ulong LastDrop)
{
    public static ulong LastDropIn(IOrderedReader store) => Get(store, StoreKeys.Dropped).UInt64();

    public static Removed PurgedIn(IOrderedReader store)
    {
        var reader = Get(store, StoreKeys.Purged);
        return new((long)reader.UInt64(), reader.UInt64());
    }

    public void MarkPurged(OrderedBatch batch)
    {
        var value = new ByteWriter();
        value.UInt64((ulong)Redactions);
        if (LastDrop > 0)
        {
            value.UInt64(LastDrop);
        }

        batch.Put([StoreKeys.Purged], value.Written);
    }

    /// <summary>What is missing reads as 0.</summary>
    private static ByteReader Get(IOrderedReader store, byte key)
    {
        var value = new ByteWriter();
        store.TryGet([key], value);
        return new(value.Written);
    }
}
