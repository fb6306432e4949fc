using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>XADD, XTRIM, XDEL and XSETID.</summary>
internal static class StreamWrites
{
    public static void XAdd(CommandContext context)
    {
        if (!TryAddOptions(context, out var options) || !context.TryFind<StreamValue>(1, out var existing))
        {
            return;
        }

        if (existing is null && options.MustExist)
        {
            context.Reply.Null();
            return;
        }

        if (!TryNextId(context, options, existing?.LastId ?? StreamId.Min, out var id)
            || !TryPack(context, options.FirstField, out var packed))
        {
            return;
        }

        var stream = context.Table().AddEntry(context[1], existing, id, packed, context.Member.Settings.StreamLimits);
        context.Notify(KeyEvents.Stream, "xadd"u8, context[1]);
        if (options.Trim.Trims)
        {
            options.Trim.Apply(context, stream);
        }

        context.Reply.Id(id);
    }

    public static void XTrim(CommandContext context)
    {
        var trim = default(TrimOptions);
        for (var at = 2; at < context.Count; at++)
        {
            if (!(TrimOptions.IsAt(context, at) ? trim.TryRead(context, ref at) : context.Fail(StreamErrors.Syntax)))
            {
                return;
            }
        }

        if (trim.Check(context, mustTrim: true) && context.TryFind<StreamValue>(1, out var stream))
        {
            context.Reply.Integer(stream is null ? 0 : trim.Apply(context, stream.Value));
        }
    }

    public static void XDel(CommandContext context)
    {
        if (!context.TryFind<StreamValue>(1, out var stream))
        {
            return;
        }

        var ids = new StreamId[stream is null ? 0 : context.Count - 2];
        if (!context.TryIds(2, ids))
        {
            return;
        }

        var deleted = ids.Count(id => context.Table().DeleteEntry(stream!.Value, id));
        if (deleted > 0)
        {
            context.Notify(KeyEvents.Stream, "xdel"u8, context[1]);
        }

        context.Reply.Integer(deleted);
    }

    public static void XSetId(CommandContext context)
    {
        if (!context.TryId(2, out var id) || !TrySetIdOptions(context, id, out var added, out var maxDeleted)
            || !context.TryFind<StreamValue>(1, out var found))
        {
            return;
        }

        if (found is not { } stream)
        {
            context.Reply.Error(DataErrors.NoSuchKey);
        }
        else if (id < stream.MaxDeletedId)
        {
            context.Reply.Error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"u8);
        }
        else if (stream.HasEntryAbove(id))
        {
            context.Reply.Error("ERR The ID specified in XSETID is smaller than the target stream top item"u8);
        }
        else if (added < stream.Length)
        {
            context.Reply.Error("ERR The entries_added specified in XSETID is smaller than the target stream length"u8);
        }
        else
        {
            maxDeleted = maxDeleted == StreamId.Min ? stream.MaxDeletedId : maxDeleted;
            context.Table().SetStreamIds(stream, id, added ?? stream.EntriesAdded, maxDeleted);
            context.Notify(KeyEvents.Stream, "xsetid"u8, context[1]);
            context.Reply.Ok();
        }
    }

    private static bool TryAddOptions(CommandContext context, out AddOptions options)
    {
        options = default;
        var at = 2;
        for (; at < context.Count && context[at] is not [(byte)'*']; at++)
        {
            if (TrimOptions.IsAt(context, at))
            {
                if (!options.Trim.TryRead(context, ref at))
                {
                    return false;
                }
            }
            else if (context.Is(at, "NOMKSTREAM"u8))
            {
                options.MustExist = true;
            }
            else if (TryGivenId(context[at], ref options))
            {
                break;
            }
            else
            {
                return context.Fail(StreamErrors.InvalidId);
            }
        }

        options.FirstField = at + 1;
        if (!options.Trim.Check(context, mustTrim: false))
        {
            return false;
        }

        if (context.Count - options.FirstField is var words && (words < 2 || words % 2 != 0))
        {
            context.WrongArity();
            return false;
        }

        return options is not { Ms: 0, Seq: 0 }
            || context.Fail("ERR The ID specified in XADD must be greater than 0-0"u8);
    }

    private static bool TryGivenId(ReadOnlySpan<byte> text, ref AddOptions options)
    {
        var hasSequence = !text.EndsWith("-*"u8) || text.Count((byte)'-') > 1;
        var isId = StreamParsing.TryParse(hasSequence ? text : text[..^2], out var id);
        (options.Ms, options.Seq) = (id.Ms, hasSequence ? id.Seq : null);
        return isId;
    }

    /// <summary>Completes the ID. A generated ID exceeds the last one even if the clock went back.</summary>
    private static bool TryNextId(CommandContext context, in AddOptions options, StreamId last, out StreamId id)
    {
        var ms = options.Ms ?? (ulong)context.NowMs;
        id = new StreamId(ms, options.Seq ?? 0);
        if (last.Next is not { } next)
        {
            return context.Fail("ERR The stream has exhausted the last possible ID, unable to add more items"u8);
        }

        if (id < next && (options.Ms is null || (options.Seq is null && next.Ms == ms)))
        {
            id = next;
        }

        return id >= next || context.Fail(
            "ERR The ID specified in XADD is equal or smaller than the target stream top item"u8);
    }

    private static bool TryPack(CommandContext context, int first, out ReadOnlySpan<byte> packed)
    {
        packed = default;
        var bytes = 0L;
        for (var at = first; at < context.Count; at++)
        {
            bytes += context[at].Length;
        }

        if (bytes > StreamValue.MaxEntryBytes)
        {
            return context.Fail("ERR Elements are too large to be stored"u8);
        }

        var packer = FieldPacker.Start();
        for (var at = first; at < context.Count; at += 2)
        {
            packer.Add(context[at], context[at + 1]);
        }

        packed = packer.Pack();
        return true;
    }

    private static bool TrySetIdOptions(CommandContext context, StreamId id, out long? added, out StreamId maxDeleted)
    {
        (added, maxDeleted) = (null, StreamId.Min);
        var isValid = true;
        for (var at = 3; at < context.Count && isValid; at += 2)
        {
            var hasValue = at + 1 < context.Count;
            if (hasValue && context.Is(at, "ENTRIESADDED"u8))
            {
                isValid = context.TryInteger(at + 1, out var count)
                    && (count >= 0 || context.Fail("ERR entries_added must be positive"u8));
                added = count;
            }
            else if (hasValue && context.Is(at, "MAXDELETEDID"u8))
            {
                isValid = context.TryId(at + 1, out maxDeleted) && (id >= maxDeleted
                    || context.Fail(
                        "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id"u8));
            }
            else
            {
                isValid = context.Fail(StreamErrors.Syntax);
            }
        }

        return isValid;
    }

    /// <summary>XADD's arguments before the fields. A null part of the ID is chosen by the server.</summary>
    private struct AddOptions
    {
        public TrimOptions Trim;
        public bool MustExist;
        public ulong? Ms;
        public ulong? Seq;
        public int FirstField;
    }
}
