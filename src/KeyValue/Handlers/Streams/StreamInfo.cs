using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>XINFO.</summary>
internal static class StreamInfo
{
    private const int DefaultCount = 10;

    public static void Stream(CommandContext context)
    {
        if (!TryRead(context, out var stream))
        {
            return;
        }

        var (reply, count) = (context.Reply, (long)DefaultCount);
        if (context.Count == 3)
        {
            reply.Map(10);
            Header(reply, stream);
            reply.Named("groups"u8).Integer(stream.GroupCount);
            Edge(reply.Named("first-entry"u8), stream, reverse: false);
            Edge(reply.Named("last-entry"u8), stream, reverse: true);
        }
        else if (!context.Is(3, "FULL"u8) || !(context.Count == 4 || (context.Count == 6 && context.Is(4, "COUNT"u8))))
        {
            reply.Error(StreamErrors.SubcommandSyntax(context));
        }
        else if (context.Count == 4 || context.TryInteger(5, out count))
        {
            Full(reply, stream, count < 0 ? DefaultCount : count == 0 ? long.MaxValue : count);
        }
    }

    public static void Groups(CommandContext context)
    {
        if (!TryRead(context, out var stream))
        {
            return;
        }

        var reply = context.Reply;
        reply.Array(stream.GroupCount);
        foreach (var group in stream.Groups)
        {
            reply.Map(6);
            reply.Named("name"u8).Bulk(group.Name);
            reply.Named("consumers"u8).Integer(group.ConsumerCount);
            reply.Named("pending"u8).Integer(group.PendingCount);
            Progress(reply, stream, group);
        }
    }

    public static void Consumers(CommandContext context)
    {
        if (!TryRead(context, out var stream))
        {
            return;
        }

        var (reply, nowMs) = (context.Reply, context.NowMs);
        if (stream.Group(context[3]) is not { } group)
        {
            reply.Error(StreamErrors.NoGroup(context[2], context[3]));
            return;
        }

        reply.Array(group.ConsumerCount);
        foreach (var consumer in group.Consumers)
        {
            reply.Map(4);
            reply.Named("name"u8).Bulk(consumer.Name);
            reply.Named("pending"u8).Integer(consumer.PendingCount);
            reply.Named("idle"u8).Integer(Math.Max(nowMs - consumer.SeenMs, 0));
            reply.Named("inactive"u8).Integer(consumer.ActiveMs < 0 ? -1 : Math.Max(nowMs - consumer.ActiveMs, 0));
        }
    }

    private static bool TryRead(CommandContext context, out StreamValue stream)
    {
        var isFound = context.TryRead<StreamValue>(2, out var found)
            && (found is not null || context.Fail(DataErrors.NoSuchKey));
        stream = found ?? default;
        return isFound;
    }

    private static void Header(RespWriter reply, StreamValue stream)
    {
        reply.Named("length"u8).Integer(stream.Length);
        reply.Named("radix-tree-keys"u8).Integer(stream.BlockCount);
        reply.Named("radix-tree-nodes"u8).Integer(stream.IndexNodes);
        reply.Named("last-generated-id"u8).Id(stream.LastId);
        reply.Named("max-deleted-entry-id"u8).Id(stream.MaxDeletedId);
        reply.Named("entries-added"u8).Integer(stream.EntriesAdded);
        reply.Named("recorded-first-entry-id"u8).Id(stream.FirstId);
    }

    private static void Edge(RespWriter reply, StreamValue stream, bool reverse)
    {
        var entries = stream.Range(StreamId.Min, StreamId.Max, reverse).GetEnumerator();
        if (entries.MoveNext())
        {
            reply.Entry(entries.Current);
        }
        else
        {
            reply.Null();
        }
    }

    private static void Progress(RespWriter reply, StreamValue stream, StreamGroup group)
    {
        reply.Named("last-delivered-id"u8).Id(group.LastId);
        reply.Named("entries-read"u8).IntegerOrNull(
            group.EntriesRead == StreamGroup.Unknown ? null : group.EntriesRead);
        reply.Named("lag"u8).IntegerOrNull(GroupProgress.Of(group).Lag(stream));
    }

    /// <summary>XINFO STREAM FULL, with at most <paramref name="limit"/> entries in each list.</summary>
    private static void Full(RespWriter reply, StreamValue stream, long limit)
    {
        reply.Map(9);
        Header(reply, stream);
        reply.Named("entries"u8).Entries(stream.Range(StreamId.Min, StreamId.Max), limit);
        reply.Named("groups"u8).Array(stream.GroupCount);
        foreach (var group in stream.Groups)
        {
            reply.Map(7);
            reply.Named("name"u8).Bulk(group.Name);
            Progress(reply, stream, group);
            Pending(reply, group, null, limit);
            reply.Named("consumers"u8).Array(group.ConsumerCount);
            foreach (var consumer in group.Consumers)
            {
                reply.Map(5);
                reply.Named("name"u8).Bulk(consumer.Name);
                reply.Named("seen-time"u8).Integer(consumer.SeenMs);
                reply.Named("active-time"u8).Integer(consumer.ActiveMs);
                Pending(reply, group, consumer, limit);
            }
        }
    }

    /// <summary>The pending entries of a group, with their consumers, or those of one consumer.</summary>
    private static void Pending(RespWriter reply, StreamGroup group, StreamConsumer? consumer, long limit)
    {
        var total = consumer?.PendingCount ?? group.PendingCount;
        var left = (int)Math.Min(total, limit);
        reply.Named("pel-count"u8).Integer(total);
        reply.Named("pending"u8).Array(left);
        foreach (var pending in PendingCommands.Of(group, consumer, StreamId.Min))
        {
            reply.Array(consumer is null ? 4 : 3);
            reply.Id(pending.Id);
            if (consumer is null)
            {
                reply.Bulk(pending.Consumer);
            }

            reply.Integer(pending.DeliveredMs);
            reply.Integer(pending.Deliveries);
            if (--left == 0)
            {
                break;
            }
        }
    }

    /// <summary>Writes the name of a map's next value.</summary>
    private static RespWriter Named(this RespWriter reply, ReadOnlySpan<byte> name)
    {
        reply.Bulk(name);
        return reply;
    }

    private static void IntegerOrNull(this RespWriter reply, long? number)
    {
        if (number is null)
        {
            reply.Null();
        }
        else
        {
            reply.Integer(number.Value);
        }
    }
}
