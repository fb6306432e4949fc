using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Fills an empty stream from RDB. Each node becomes a block.</summary>
/// <param name="stream">After a failure it may only be freed.</param>
/// <param name="payloadBytes">The length of a client's payload, which must fit the heap; null for our own data.</param>
internal sealed class StreamLoader(StreamValue stream, long? payloadBytes) : RdbStreamVisitor
{
    private readonly FieldPacker _fields = FieldPacker.Start();
    private byte[] _group = [];
    private byte[] _consumer = [];

    /// <summary>Entries repeat their node's names, so the work could be quadratic in a payload's length.</summary>
    private long? _budget = (payloadBytes * 1024) + (16 << 20);

    public override void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => _fields.Add(name, value);

    public override void Entry(StreamId id, bool startsNode)
    {
        RequireRoom();
        var packed = _fields.Pack();
        if ((_budget -= packed.Length) < 0)
        {
            throw new InsufficientMemoryException("The entries of a stream take a thousand times its payload.");
        }

        stream.Append(id, packed, startsNode);
    }

    public override void Counters(StreamId lastId, long entriesAdded, StreamId maxDeletedId)
    {
        stream.SetIds(lastId, entriesAdded, maxDeletedId);
        stream.Shrink();
    }

    public override bool Group(ReadOnlySpan<byte> name, StreamId lastId, long entriesRead)
    {
        RequireRoom();
        var isNew = stream.Group(name) is null;
        stream.SetGroup(_group = name.ToArray(), lastId, entriesRead);
        return isNew;
    }

    public override bool Pending(StreamId id, long deliveredMs, long deliveries)
    {
        RequireRoom();
        return stream.ChangeGroup(
            _group, new Delivery(id, deliveredMs, deliveries),
            static (ref group, delivery) => group.TryAddUnassigned(delivery));
    }

    public override bool Consumer(ReadOnlySpan<byte> name, long seenMs, long activeMs)
    {
        RequireRoom();
        _consumer = name.ToArray();
        return stream.ChangeGroup(_group, (Name: _consumer, seenMs, activeMs), static (ref group, read) =>
        {
            var isNew = group.Consumer(read.Name) is null;
            ref var consumer = ref group.EditConsumer(read.Name);
            (consumer.SeenMs, consumer.ActiveMs) = (read.seenMs, read.activeMs);
            return isNew;
        });
    }

    public override bool Owned(StreamId id) => Assign(id, _consumer);

    /// <summary>Assigns the entry to the consumer with the empty name, from which any other can claim it.</summary>
    public override bool Released(StreamId id) => Assign(id, []);

    private bool Assign(StreamId id, byte[] consumer) =>
        stream.ChangeGroup(_group, (id, consumer), static (ref group, read) =>
        {
            if (group.FindPending(read.id) is not { Owner.Data.Exists: false } pending)
            {
                return false;
            }

            group.Assign(ref group.EditConsumer(read.consumer), pending.Delivery);
            return true;
        });

    private void RequireRoom()
    {
        if (payloadBytes is not null)
        {
            SlabHeap.RequireRoom();
        }
    }
}
