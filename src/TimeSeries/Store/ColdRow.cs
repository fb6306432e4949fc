using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Store;

/// <summary>A series in the cold index: its first and last time, number, policy, shard and key.</summary>
/// <remarks>The shard counts only if the placement splits series. Otherwise it follows from the key.</remarks>
internal readonly ref struct ColdRow
{
    public ColdRow(ReadOnlySpan<byte> value)
    {
        var reader = new ByteReader(value);
        Bounds = new((long)reader.UInt64(), (long)reader.UInt64());
        (Number, Policy, Shard) = ((int)reader.UInt32(), reader.UInt32(), reader.UInt16());
        Key = reader.Failed ? throw CatalogTables.Damaged("cold series") : reader.Rest;
    }

    public TimeBounds Bounds { get; }

    public int Number { get; }

    public uint Policy { get; }

    public int Shard { get; }

    public ReadOnlySpan<byte> Key { get; }

    public static void Write(ByteWriter writer, Series series, TimeBounds bounds, int shard)
    {
        writer.UInt64((ulong)bounds.FirstNs);
        writer.UInt64((ulong)bounds.LastNs);
        writer.UInt32((uint)series.Number);
        writer.UInt32(series.Measurement.Policy.Number);
        writer.UInt16((ushort)shard);
        writer.Raw(series.Key);
    }
}
