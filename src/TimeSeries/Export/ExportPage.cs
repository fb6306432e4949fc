using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Asks for the next records of a shard between two times, both included.</summary>
/// <param name="Placement">What the shard number refers to; null for a node without shards.</param>
/// <param name="Shard">The shard.</param>
/// <param name="FromNs">The first time.</param>
/// <param name="ToNs">The last time.</param>
/// <param name="After">The end of the previous page, from any owner; null for the first page.</param>
internal sealed record ExportRequest(ShardPlacement? Placement, int Shard, long FromNs, long ToNs, ExportPosition? After)
{
    public static ExportRequest Read(ref ByteReader reader) => new(
        PlacementCodec.Read(ref reader), reader.Count(int.MaxValue), (long)reader.UInt64(), (long)reader.UInt64(),
        ExportPosition.Read(ref reader));

    public void Write(ByteWriter writer)
    {
        PlacementCodec.Write(writer, Placement);
        writer.Varint((ulong)Shard);
        writer.UInt64((ulong)FromNs);
        writer.UInt64((ulong)ToNs);
        ExportPosition.Write(writer, After);
    }
}

/// <summary>The last point of a page.</summary>
internal sealed record ExportPosition(SeriesName Series, long TimeNs)
{
    public static ExportPosition? Read(ref ByteReader reader) =>
        reader.Bool() ? new(SeriesName.Read(ref reader), (long)reader.UInt64()) : null;

    public static void Write(ByteWriter writer, ExportPosition? position)
    {
        writer.Bool(position is not null);
        if (position is not null)
        {
            position.Series.Write(writer);
            writer.UInt64((ulong)position.TimeNs);
        }
    }
}

/// <summary>Encoded <see cref="SeriesRecord"/>s with their numbers of points. The last page has no end.</summary>
internal sealed record ExportPage(List<(byte[] Record, int Points)> Records, ExportPosition? End)
{
    public static ExportPage Read(ref ByteReader reader)
    {
        var records = new List<(byte[], int)>();
        for (var count = reader.Count(reader.Remaining); count > 0; count--)
        {
            records.Add((reader.Bytes(int.MaxValue).ToArray(), reader.Count(int.MaxValue)));
        }

        return new(records, ExportPosition.Read(ref reader));
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint((ulong)Records.Count);
        foreach (var (record, points) in Records)
        {
            writer.Bytes(record);
            writer.Varint((ulong)points);
        }

        ExportPosition.Write(writer, End);
    }
}
