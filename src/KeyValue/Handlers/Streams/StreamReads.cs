using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>XLEN, XRANGE, XREVRANGE, XREAD and XREADGROUP.</summary>
internal static class StreamReads
{
    public static void XLen(CommandContext context)
    {
        if (context.TryRead<StreamValue>(1, out var stream))
        {
            context.Reply.Integer(stream?.Length ?? 0);
        }
    }

    public static void XRange(CommandContext context, bool reverse)
    {
        if (!context.TryBound(reverse ? 3 : 2, isEnd: false, out var first)
            || !context.TryBound(reverse ? 2 : 3, isEnd: true, out var last))
        {
            return;
        }

        var count = long.MaxValue;
        for (var at = 4; at < context.Count; at += 2)
        {
            var isCount = at + 1 < context.Count && context.Is(at, "COUNT"u8);
            if (!(isCount ? context.TryInteger(at + 1, out count) : context.Fail(StreamErrors.Syntax)))
            {
                return;
            }
        }

        if (!context.TryRead<StreamValue>(1, out var stream))
        {
            return;
        }

        if (stream is null)
        {
            context.Reply.Array(0);
        }
        else if (count <= 0)
        {
            context.Reply.NullArray();
        }
        else
        {
            context.Reply.Entries(stream.Value.Range(first, last, reverse), count);
        }
    }

    public static void XRead(CommandContext context, BlockedCommands waiting, bool inGroup)
    {
        if (ReadOptions.Read(context, inGroup) is not { } options)
        {
            return;
        }

        var count = (context.Count - options.FirstKey) / 2;
        var (keys, tables, after) = (new byte[count][], new SlotTable?[count], new StreamId?[count]);
        var read = new StreamRead(options, keys, after);
        for (var i = 0; i < count; i++)
        {
            var at = options.FirstKey + i;
            (keys[i], tables[i]) = (context[at].ToArray(), context.Table(at));
            var entry = context.Read(at);
            if (read.Problem(keys[i], entry) is { } error)
            {
                context.Reply.Error(error);
                return;
            }

            if (!TryPosition(context, at + count, inGroup, entry.Stream, out after[i]))
            {
                return;
            }
        }

        if (read.TryAnswer(tables, context.Reply, context.NowMs))
        {
            return;
        }

        if (options.Timeout is { } timeout && context.IsAlone())
        {
            new BlockedRead(context.Client, waiting, read).Wait(timeout);
        }
        else
        {
            context.Reply.NullArray();
        }
    }

    /// <summary>Reads an ID, <c>$</c>, <c>+</c> or <c>&gt;</c> as a position of <see cref="StreamRead"/>.</summary>
    private static bool TryPosition(
        CommandContext context, int at, bool inGroup, StreamValue? stream, out StreamId? after)
    {
        after = null;
        switch (context[at])
        {
            case [(byte)'$' or (byte)'+'] when inGroup:
                var sign = (char)context[at][0];
                context.Reply.Error($"ERR The {sign} ID is meaningless in the context of XREADGROUP: you want to "
                    + "read the history of this consumer by specifying a proper ID, or use the > ID to get new "
                    + $"messages. The {sign} ID would just return an empty result set.");
                return false;
            case [(byte)'$']:
                after = stream?.LastId ?? StreamId.Min;
                return true;
            case [(byte)'+']:
                return true;
            case [(byte)'>']:
                return inGroup || context.Fail(
                    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> "u8
                    + "<consumer> option."u8);
            default:
                var isId = context.TryId(at, out var id);

                // Valkey represents > as the highest ID.
                after = inGroup && id == StreamId.Max ? null : id;
                return isId;
        }
    }
}
