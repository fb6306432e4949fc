using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>How a store keeps arrivals and redactions. The default is format 2, which release 0.5.0 reads.</summary>
/// <param name="IsCompact">Format 3: new arrivals go into runs, and new redactions into the rows of their ids.</param>
/// <param name="Watermark">All arrivals below it, and their records, are in format 3.</param>
internal readonly record struct StoreLayout(bool IsCompact, ulong Watermark)
{
    public const byte PlainFormat = 2;
    public const byte CompactFormat = 3;

    public static StoreLayout Migrated { get; } = new(IsCompact: true, ulong.MaxValue);

    public byte Format => IsCompact ? CompactFormat : PlainFormat;

    public static StoreLayout Read(IOrderedReader store, byte format)
    {
        var value = new ByteWriter();
        return format != CompactFormat ? default
            : store.TryGet([StoreKeys.Watermark], value) ? new(IsCompact: true, new ByteReader(value.Written).UInt64())
            : Migrated;
    }

    public void WriteWatermark(OrderedBatch batch)
    {
        if (this == Migrated)
        {
            batch.Delete([StoreKeys.Watermark]);
            return;
        }

        var value = new ByteWriter();
        value.UInt64(Watermark);
        batch.Put([StoreKeys.Watermark], value.Written);
    }
}
