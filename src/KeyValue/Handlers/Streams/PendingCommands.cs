using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>XACK and XPENDING.</summary>
internal static class PendingCommands
{
    private const int MaxStackIds = 32;

    public static void XAck(CommandContext context)
    {
        if (!context.TryRead<StreamValue>(1, out var stream))
        {
            return;
        }

        if (stream?.Group(context[2]) is null)
        {
            context.Reply.Integer(0);
            return;
        }

        var count = context.Count - 3;
        var ids = count <= MaxStackIds ? stackalloc StreamId[count] : new StreamId[count];
        if (context.TryIds(3, ids))
        {
            context.Reply.Integer(context.Table().Acknowledge(stream.Value, context[2], ids));
        }
    }

    public static void XPending(CommandContext context)
    {
        if (context.Count == 3)
        {
            if (context.TryGroup(out _, out var group))
            {
                Summarize(context.Reply, group);
            }

            return;
        }

        if (context.Count is < 6 or > 9)
        {
            context.SyntaxError();
            return;
        }

        var (at, minIdle) = (context.Is(3, "IDLE"u8) ? 5 : 3, 0L);
        if (at == 3 || (context.TryInteger(4, out minIdle)
            && (context.Count >= 8 || context.Fail(StreamErrors.Syntax))))
        {
            List(context, at, minIdle);
        }
    }

    /// <summary>The pending entries of a group, or of one of its consumers, from an ID on.</summary>
    public static IEnumerable<PendingEntry> Of(StreamGroup group, StreamConsumer? consumer, StreamId first)
    {
        if (consumer is null)
        {
            foreach (var pending in group.Pending(first))
            {
                yield return pending;
            }
        }
        else
        {
            foreach (var pending in group.Pending(consumer.Value, first))
            {
                yield return pending;
            }
        }
    }

    private static void Summarize(RespWriter reply, StreamGroup group)
    {
        reply.Array(4);
        reply.Integer(group.PendingCount);
        if (group.PendingCount == 0)
        {
            reply.Null();
            reply.Null();
            reply.NullArray();
            return;
        }

        reply.Id(group.FirstPendingId);
        reply.Id(group.LastPendingId);
        var (mark, count) = (reply.Length, 0);
        foreach (var consumer in group.Consumers)
        {
            if (consumer.PendingCount > 0)
            {
                reply.Array(2);
                reply.Bulk(consumer.Name);
                reply.BulkInteger(consumer.PendingCount);
                count++;
            }
        }

        reply.ArrayAt(mark, count);
    }

    /// <summary>The arguments from <paramref name="at"/> on are start, end, count and perhaps a consumer.</summary>
    private static void List(CommandContext context, int at, long minIdle)
    {
        if (!context.TryInteger(at + 2, out var limit) || !context.TryBound(at, isEnd: false, out var first)
            || !context.TryBound(at + 1, isEnd: true, out var last) || !context.TryGroup(out _, out var group))
        {
            return;
        }

        var reply = context.Reply;
        var consumer = at + 3 < context.Count ? group.Consumer(context[at + 3]) : null;
        if (consumer is null && at + 3 < context.Count)
        {
            reply.Array(0);
            return;
        }

        var (mark, count) = (reply.Length, 0);
        foreach (var pending in Of(group, consumer, first))
        {
            if (count >= limit || pending.Id > last)
            {
                break;
            }

            var idle = Math.Max(context.NowMs - pending.DeliveredMs, 0);
            if (idle >= minIdle)
            {
                reply.Array(4);
                reply.Id(pending.Id);
                reply.Bulk(pending.Consumer);
                reply.Integer(idle);
                reply.Integer(pending.Deliveries);
                count++;
            }
        }

        reply.ArrayAt(mark, count);
    }
}
