using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>A parsed XREAD or XREADGROUP. It is tried on arrival and, if it blocks, when a key changes.</summary>
/// <remarks><paramref name="after"/> holds the ID to read after for each stream. Null stands for <c>+</c> in XREAD and
/// for <c>&gt;</c> in XREADGROUP, which move with the stream.</remarks>
internal sealed class StreamRead(ReadOptions options, byte[][] keys, StreamId?[] after)
{
    public byte[][] Keys => keys;

    public bool IsInGroup => options.Group is not null;

    public StreamId? PositionOf(int index) => after[index];

    /// <summary>The error that one of its keys causes; null if none.</summary>
    public byte[]? Problem(byte[] key, KeyEntry entry) =>
        entry is { Exists: true, Stream: null } ? DataErrors.WrongType.ToArray()
        : options.Group is { } group && entry.Stream?.Group(group) is null
            ? [.. StreamErrors.NoKeyOrGroup(key, group), .. " in XREADGROUP with GROUP option"u8]
            : null;

    /// <summary>Whether a key without a <see cref="Problem"/> has entries for this read.</summary>
    public bool HasEntries(byte[] key, StreamValue stream)
    {
        for (var i = 0; i < keys.Length; i++)
        {
            if (keys[i].AsSpan().SequenceEqual(key) && NextId(i, stream) is not null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Reads all streams and replies with those that have entries; false, with nothing written, if none has.
    /// <paramref name="tables"/> holds each key's locked table, or null to skip the key. No key may have a
    /// <see cref="Problem"/>. <paramref name="nowMs"/> is the delivery time.</summary>
    public bool TryAnswer(SlotTable?[] tables, RespWriter reply, long nowMs)
    {
        var (mark, count) = (reply.Length, 0);
        for (var i = 0; i < keys.Length; i++)
        {
            if (tables[i] is { } table && table.Look(keys[i], nowMs).Stream is { } stream
                && TryRead(i, table, stream, reply, nowMs))
            {
                count++;
            }
        }

        if (count == 0)
        {
            return false;
        }

        if (reply.Protocol == 3)
        {
            reply.MapAt(mark, count);
        }
        else
        {
            reply.ArrayAt(mark, count);
        }

        return true;
    }

    /// <summary>The ID of the first entry that is new to this read.</summary>
    private StreamId? NextId(int index, StreamValue stream)
    {
        var last = after[index]
            ?? (options.Group is { } group ? stream.Group(group)!.Value.LastId : stream.LastId.Previous);
        return last < stream.LastId ? stream.Range(last.Value.Next!.Value, StreamId.Max).FirstId() : null;
    }

    private bool TryRead(int index, SlotTable table, StreamValue stream, RespWriter reply, long nowMs)
    {
        if (IsInGroup)
        {
            GroupCommands.See(table, stream, options.Group, options.Consumer, nowMs);
        }

        var isHistory = IsInGroup && after[index] is not null;
        if ((isHistory ? after[index]!.Value.Next : NextId(index, stream)) is not { } first)
        {
            return false;
        }

        if (reply.Protocol == 2)
        {
            reply.Array(2);
        }

        reply.Bulk(keys[index]);
        if (!IsInGroup)
        {
            reply.Entries(stream.Range(first, StreamId.Max), options.Count);
        }
        else if (isHistory)
        {
            Redeliver(table, stream, first, reply, nowMs);
        }
        else
        {
            Deliver(table, stream, first, reply, nowMs);
        }

        return true;
    }

    private void Deliver(SlotTable table, StreamValue stream, StreamId first, RespWriter reply, long nowMs)
    {
        var progress = GroupProgress.Of(stream.Group(options.Group)!.Value);
        var (mark, count) = (reply.Length, 0);
        foreach (var entry in stream.Range(first, StreamId.Max))
        {
            reply.Entry(entry);
            progress = progress.After(stream, entry.Id);
            if (++count == options.Count)
            {
                break;
            }
        }

        reply.ArrayAt(mark, count);
        table.Deliver(
            stream, options.Group, options.Consumer, progress.LastId, progress.EntriesRead, nowMs, options.NoAck);
    }

    /// <summary>Resends pending entries. A deleted one has no fields and is not counted as delivered.</summary>
    private void Redeliver(SlotTable table, StreamValue stream, StreamId first, RespWriter reply, long nowMs)
    {
        var group = stream.Group(options.Group)!.Value;
        var (mark, count, deliveries) = (reply.Length, 0, new List<Delivery>());
        foreach (var pending in group.Pending(group.Consumer(options.Consumer)!.Value, first))
        {
            if (stream.TryGet(pending.Id, out var entry))
            {
                reply.Entry(entry);
                deliveries.Add(new Delivery(pending.Id, nowMs, pending.Deliveries + 1));
            }
            else
            {
                reply.Array(2);
                reply.Id(pending.Id);
                reply.NullArray();
            }

            if (++count == options.Count)
            {
                break;
            }
        }

        reply.ArrayAt(mark, count);
        table.Claim(stream, options.Group, options.Consumer, [.. deliveries], nowMs, isActive: false);
    }
}
