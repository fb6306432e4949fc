using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>Encodes the arguments of stream effects. Every number is a varint.</summary>
internal static class StreamArguments
{
    public static void Id(this ByteWriter writer, StreamId id)
    {
        writer.Varint(id.Ms);
        writer.Varint(id.Seq);
    }

    public static StreamId Id(this ref ByteReader reader) => new(reader.Varint(), reader.Varint());

    /// <summary>Writes a zigzag-encoded number.</summary>
    public static void Signed(this ByteWriter writer, long value) =>
        writer.Varint((ulong)((value << 1) ^ (value >> 63)));

    public static long Signed(this ref ByteReader reader)
    {
        var zigzag = reader.Varint();
        return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
    }

    /// <summary>Writes an ID of a list as a delta from the previous one (0-0 for the first).</summary>
    public static void NextId(this ByteWriter writer, StreamId id, ref StreamId previous)
    {
        writer.Signed((long)(id.Ms - previous.Ms));
        writer.Varint(id.Seq);
        previous = id;
    }

    public static StreamId NextId(this ref ByteReader reader, StreamId previous) =>
        new(previous.Ms + (ulong)reader.Signed(), reader.Varint());

    /// <summary>Writes a delivery of a list as a delta from the previous one (all zero for the first).</summary>
    public static void NextDelivery(this ByteWriter writer, Delivery delivery, ref Delivery previous)
    {
        var id = previous.Id;
        writer.NextId(delivery.Id, ref id);
        writer.Signed(delivery.DeliveredMs - previous.DeliveredMs);
        writer.Signed(delivery.Deliveries);
        previous = delivery;
    }

    public static Delivery NextDelivery(this ref ByteReader reader, Delivery previous) =>
        new(reader.NextId(previous.Id), previous.DeliveredMs + reader.Signed(), reader.Signed());

    public static ReadOnlySpan<byte> Name(this scoped ref ByteReader reader) => reader.Bytes(int.MaxValue);

    /// <summary>The start of <see cref="Effects.EffectKind.AddEntry"/>.</summary>
    public static void EntryHead(this ByteWriter writer, StreamId id, bool startsBlock)
    {
        writer.Id(id);
        writer.Bool(startsBlock);
    }

    /// <summary>All of <see cref="Effects.EffectKind.SetStreamIds"/>.</summary>
    public static void StreamIds(this ByteWriter writer, StreamId lastId, long entriesAdded, StreamId maxDeletedId)
    {
        writer.Id(lastId);
        writer.Signed(entriesAdded);
        writer.Id(maxDeletedId);
    }

    /// <summary>All of <see cref="Effects.EffectKind.SetGroup"/>, and the start of <c>Deliver</c>.</summary>
    public static void Group(this ByteWriter writer, ReadOnlySpan<byte> group, StreamId lastId, long entriesRead)
    {
        writer.Bytes(group);
        writer.Id(lastId);
        writer.Signed(entriesRead);
    }

    /// <summary>The start of <see cref="Effects.EffectKind.SetConsumer"/>.</summary>
    public static void Consumer(
        this ByteWriter writer, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer, long seenMs, long activeMs)
    {
        writer.Bytes(group);
        writer.Bytes(consumer);
        writer.Signed(seenMs);
        writer.Signed(activeMs);
    }
}
