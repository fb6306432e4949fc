using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>How much is stored; kept with the data, so that it need not be counted.</summary>
/// <param name="Claims">Assertions that have a body.</param>
/// <param name="Records">Records of all kinds.</param>
/// <param name="Redactions">Of these, redactions.</param>
internal sealed record StoreCounts(long Claims, long Records, long Redactions)
{
    /// <summary>Stores them, behind the number of the store's format.</summary>
    internal void Write(OrderedBatch batch, StoreLayout layout)
    {
        var writer = new ByteWriter(1 + (3 * sizeof(ulong)));
        writer.Byte(layout.Format);
        writer.UInt64((ulong)Claims);
        writer.UInt64((ulong)Records);
        writer.UInt64((ulong)Redactions);
        batch.Put([StoreKeys.Meta], writer.Written);
    }

    /// <summary>Returns the bytes' format, 0 if they are damaged. The counts are null if it is unknown.</summary>
    internal static byte Read(ReadOnlySpan<byte> bytes, out StoreCounts? counts)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        var isKnown = format is StoreLayout.PlainFormat or StoreLayout.CompactFormat;
        var read = new StoreCounts((long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64());
        counts = isKnown && reader.Ended ? read : null;
        return isKnown && !reader.Ended ? (byte)0 : format;
    }
}
