using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>XGROUP. Its arguments are the subcommand, the key and the group.</summary>
internal static class GroupCommands
{
    private static ReadOnlySpan<byte> NoKey => "ERR The XGROUP subcommand requires the key to exist. "u8
        + "Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."u8;

    public static void Create(CommandContext context)
    {
        if (!TryOptions(context, mayMake: true, out var makes, out var entriesRead)
            || !context.TryFind<StreamValue>(2, out var stream)
            || !(stream is not null || makes || context.Fail(NoKey))
            || !(context.Count <= 8 || context.Fail(StreamErrors.SubcommandSyntax(context))))
        {
            return;
        }

        var id = stream?.LastId ?? StreamId.Min;
        if (context[4] is not [(byte)'$'] && !context.TryId(4, out id))
        {
            return;
        }

        if (stream?.Group(context[3]) is not null)
        {
            context.Reply.Error("BUSYGROUP Consumer Group name already exists"u8);
            return;
        }

        context.Table().SetGroup(stream ?? context.Table().CreateStream(context[2]), context[3], id, entriesRead);
        context.Notify(KeyEvents.Stream, "xgroup-create"u8, context[2]);
        context.Reply.Ok();
    }

    public static void SetId(CommandContext context)
    {
        if (!TryOptions(context, mayMake: false, out _, out var entriesRead) || !TryFindGroup(context, out var stream)
            || !(context.Count <= 7 || context.Fail(StreamErrors.SubcommandSyntax(context))))
        {
            return;
        }

        var id = stream.LastId;
        if (context[4] is [(byte)'$'] || context.TryIdOrExtreme(4, out id))
        {
            context.Table().SetGroup(stream, context[3], id, entriesRead);
            context.Notify(KeyEvents.Stream, "xgroup-setid"u8, context[2]);
            context.Reply.Ok();
        }
    }

    public static void Destroy(CommandContext context)
    {
        if (!TryFindStream(context, out var stream))
        {
            return;
        }

        var existed = context.Table().RemoveGroup(stream, context[3]);
        if (existed)
        {
            context.Notify(KeyEvents.Stream, "xgroup-destroy"u8, context[2]);
        }

        context.Reply.Integer(existed ? 1 : 0);
    }

    public static void CreateConsumer(CommandContext context)
    {
        if (!TryFindGroup(context, out var stream))
        {
            return;
        }

        var isNew = stream.Group(context[3])!.Value.Consumer(context[4]) is null;
        if (isNew)
        {
            See(context.Table(), stream, context[3], context[4], context.NowMs);
        }

        context.Reply.Integer(isNew ? 1 : 0);
    }

    public static void DelConsumer(CommandContext context)
    {
        if (!TryFindGroup(context, out var stream))
        {
            return;
        }

        var pending = context.Table().RemoveConsumer(stream, context[3], context[4]);
        if (pending >= 0)
        {
            context.Notify(KeyEvents.Stream, "xgroup-delconsumer"u8, context[2]);
        }

        context.Reply.Integer(Math.Max(pending, 0));
    }

    /// <summary>Marks a consumer as seen now, creating it if needed.</summary>
    public static void See(
        SlotTable table, StreamValue stream, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer, long nowMs)
    {
        if (table.SeeConsumer(stream, group, consumer, nowMs))
        {
            table.Notify(KeyEvents.Stream, "xgroup-createconsumer"u8, stream.Key);
        }
    }

    private static bool TryFindStream(CommandContext context, out StreamValue stream)
    {
        var isFound = context.TryFind<StreamValue>(2, out var found) && (found is not null || context.Fail(NoKey));
        stream = found ?? default;
        return isFound;
    }

    private static bool TryFindGroup(CommandContext context, out StreamValue stream) =>
        TryFindStream(context, out stream)
        && (stream.Group(context[3]) is not null || context.Fail(StreamErrors.NoGroup(context[2], context[3])));

    private static bool TryOptions(CommandContext context, bool mayMake, out bool makes, out long entriesRead)
    {
        (makes, entriesRead) = (false, StreamGroup.Unknown);
        var isValid = true;
        for (var at = 5; at < context.Count && isValid; at++)
        {
            if (mayMake && context.Is(at, "MKSTREAM"u8))
            {
                makes = true;
            }
            else if (at + 1 < context.Count && context.Is(at, "ENTRIESREAD"u8))
            {
                isValid = context.TryInteger(++at, out entriesRead)
                    && (entriesRead >= StreamGroup.Unknown
                        || context.Fail("ERR value for ENTRIESREAD must be positive or -1"u8));
            }
            else
            {
                isValid = context.Fail(StreamErrors.SubcommandSyntax(context));
            }
        }

        return isValid;
    }
}
