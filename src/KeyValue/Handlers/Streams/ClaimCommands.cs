using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>XCLAIM and XAUTOCLAIM. Both start with key, group, consumer and the minimum idle time.</summary>
/// <remarks>A pending entry that was deleted from the stream is dropped instead of claimed.</remarks>
internal static class ClaimCommands
{
    /// <summary>Pending entries that XAUTOCLAIM examines for each one that it may return.</summary>
    private const int AttemptsPerClaim = 10;

    public static void XClaim(CommandContext context)
    {
        if (!context.TryGroup(out var stream, out var group)
            || !context.TryInteger(
                4, long.MinValue, out var minIdle, "ERR Invalid min-idle-time argument for XCLAIM"u8))
        {
            return;
        }

        var ids = new List<StreamId>();
        while (5 + ids.Count < context.Count && StreamParsing.TryParse(context[5 + ids.Count], out var id))
        {
            ids.Add(id);
        }

        var options = new ClaimOptions { MinIdle = minIdle, DeliveredMs = context.NowMs, Deliveries = -1 };
        for (var at = 5 + ids.Count; at < context.Count; at++)
        {
            if (!TryOption(context, ref at, ref options))
            {
                return;
            }
        }

        if (options.LastId > group.LastId)
        {
            context.Table().SetGroup(stream, context[2], options.LastId, group.EntriesRead);
        }

        GroupCommands.See(context.Table(), stream, context[2], context[3], context.NowMs);
        var mark = context.Reply.Length;
        context.Reply.ArrayAt(mark, ids.Count(id => TryClaim(context, stream, id, options)));
    }

    public static void XAutoClaim(CommandContext context)
    {
        if (!context.TryInteger(
            4, long.MinValue, out var minIdle, "ERR Invalid min-idle-time argument for XAUTOCLAIM"u8)
            || !context.TryBound(5, isEnd: false, out var first)
            || !TryAutoOptions(context, out var limit, out var justId)
            || !context.TryGroup(out var stream, out var group))
        {
            return;
        }

        var (claimed, deleted) = (new List<Delivery>(), new List<StreamId>());
        var (cursor, attempts) = (StreamId.Min, limit * AttemptsPerClaim);
        foreach (var pending in group.Pending(first))
        {
            if (attempts-- == 0 || claimed.Count + deleted.Count == limit)
            {
                cursor = pending.Id;
                break;
            }

            if (!stream.Contains(pending.Id))
            {
                deleted.Add(pending.Id);
            }
            else if (IsIdle(context, pending, minIdle))
            {
                claimed.Add(new Delivery(pending.Id, context.NowMs, pending.Deliveries + (justId ? 0 : 1)));
            }
        }

        var (table, reply) = (context.Table(), context.Reply);
        GroupCommands.See(table, stream, context[2], context[3], context.NowMs);
        table.Acknowledge(stream, context[2], [.. deleted]);
        table.Claim(stream, context[2], context[3], [.. claimed], context.NowMs, isActive: true);
        reply.Array(3);
        reply.Id(cursor);
        reply.Array(claimed.Count);
        claimed.ForEach(delivery => Write(reply, stream, delivery.Id, justId));
        reply.Array(deleted.Count);
        deleted.ForEach(reply.Id);
    }

    private static bool TryClaim(CommandContext context, StreamValue stream, StreamId id, in ClaimOptions options)
    {
        if (!stream.Contains(id))
        {
            context.Table().Acknowledge(stream, context[2], [id]);
            return false;
        }

        var pending = stream.Group(context[2])!.Value.FindPending(id);
        if (pending is null ? !options.Force : !IsIdle(context, pending.Value, options.MinIdle))
        {
            return false;
        }

        var deliveries = options.Deliveries >= 0 ? options.Deliveries
            : (pending?.Deliveries ?? 1) + (options.JustId ? 0 : 1);

        // Clients compute the time with their own clocks, so an impossible time is not an error.
        var time = options.DeliveredMs < 0 ? context.NowMs : Math.Min(options.DeliveredMs, context.NowMs);
        context.Table().Claim(
            stream, context[2], context[3], [new Delivery(id, time, deliveries)], context.NowMs, isActive: true);
        Write(context.Reply, stream, id, options.JustId);
        return true;
    }

    private static bool IsIdle(CommandContext context, PendingEntry pending, long minIdle) =>
        minIdle <= 0 || context.NowMs - pending.DeliveredMs >= minIdle;

    private static void Write(RespWriter reply, StreamValue stream, StreamId id, bool justId)
    {
        if (!justId && stream.TryGet(id, out var entry))
        {
            reply.Entry(entry);
        }
        else
        {
            reply.Id(id);
        }
    }

    private static bool TryOption(CommandContext context, ref int at, ref ClaimOptions options)
    {
        var hasValue = at + 1 < context.Count;
        if (context.Is(at, "FORCE"u8))
        {
            return options.Force = true;
        }

        if (context.Is(at, "JUSTID"u8))
        {
            return options.JustId = true;
        }

        if (hasValue && context.Is(at, "IDLE"u8))
        {
            var isValid =
                context.TryInteger(++at, long.MinValue, out var idle, "ERR Invalid IDLE option argument for XCLAIM"u8);
            options.DeliveredMs = context.NowMs - idle;
            return isValid;
        }

        return hasValue && context.Is(at, "TIME"u8)
            ? context.TryInteger(
                ++at, long.MinValue, out options.DeliveredMs, "ERR Invalid TIME option argument for XCLAIM"u8)
            : hasValue && context.Is(at, "RETRYCOUNT"u8)
            ? context.TryInteger(
                ++at, long.MinValue, out options.Deliveries, "ERR Invalid RETRYCOUNT option argument for XCLAIM"u8)
            : hasValue && context.Is(at, "LASTID"u8)
            ? context.TryId(++at, out options.LastId)
            : context.Fail([.. "ERR Unrecognized XCLAIM option "u8, .. StreamErrors.Quoted(context[at])]);
    }

    private static bool TryAutoOptions(CommandContext context, out long limit, out bool justId)
    {
        (limit, justId) = (100, false);
        var isValid = true;
        for (var at = 6; at < context.Count && isValid; at++)
        {
            if (at + 1 < context.Count && context.Is(at, "COUNT"u8))
            {
                var error = "ERR COUNT must be > 0"u8;
                isValid = context.TryInteger(++at, 1, out limit, error)
                    && (limit <= long.MaxValue / 16 || context.Fail(error));
            }
            else
            {
                justId = true;
                isValid = context.Is(at, "JUSTID"u8) || context.Fail(StreamErrors.Syntax);
            }
        }

        return isValid;
    }

    /// <summary>XCLAIM's options. If Deliveries is negative, deliveries are counted as usual.</summary>
    private struct ClaimOptions
    {
        public long MinIdle;
        public long DeliveredMs;
        public long Deliveries;
        public StreamId LastId;
        public bool Force;
        public bool JustId;
    }
}
