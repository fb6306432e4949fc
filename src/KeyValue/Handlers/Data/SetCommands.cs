using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>SET, its older forms, MSETEX and DELIFEQ.</summary>
internal static class SetCommands
{
    public static void Set(CommandContext context)
    {
        if (context.Count == 3)
        {
            context.Assign(1, context[2], Entry.NoExpiry);
            context.Reply.Ok();
            return;
        }

        if (!SetOptions.TryParse(context, 3, out var options) || !options.TryExpireAt(context, out var expireAtMs))
        {
            return;
        }

        var before = options.Get ? context.Read() : context.Find();
        if ((options.Get || options.IfEqual > 0) && !context.IsStringOrNone(before))
        {
            return;
        }

        if (options.Get)
        {
            context.Reply.StringOrNull(before);
        }

        var refused = options.IfEqual > 0 ? !Holds(before, context[options.IfEqual]) : options.Refuses(before.Exists);
        if (!refused)
        {
            if (options.HasExpiry)
            {
                AssignExpiring(context, 1, context[2], expireAtMs, looked: !options.Get);
            }
            else
            {
                context.Assign(1, context[2], options.KeepExpiry ? before.ExpireAtMs : expireAtMs, looked: !options.Get);
            }
        }

        if (!options.Get)
        {
            Answer(context, refused);
        }
    }

    /// <summary>All or nothing: NX and XX must hold for every key.</summary>
    public static void MSetEx(CommandContext context)
    {
        if (!IntegerText.TryParse(context[1], out var keys) || keys is < 1 or > int.MaxValue)
        {
            context.Reply.Error("ERR invalid numkeys value or out of range"u8);
            return;
        }

        if (keys > (context.Count - 2) / 2)
        {
            context.SyntaxError();
            return;
        }

        var end = 2 + (2 * (int)keys);
        if (!SetOptions.TryParse(context, end, out var options) || !options.TryExpireAt(context, out var expireAtMs))
        {
            return;
        }

        for (var i = 2; i < end && (options.IfAbsent || options.IfPresent); i += 2)
        {
            if (options.Refuses(context.Find(i).Exists))
            {
                context.Reply.Integer(0);
                return;
            }
        }

        for (var i = 2; i < end; i += 2)
        {
            var kept = options.KeepExpiry ? context.Table(i).Look(context[i], context.NowMs).ExpireAtMs : expireAtMs;
            context.Assign(i, context[i + 1], kept);
            if (options.HasExpiry)
            {
                context.Notify(KeyEvents.Generic, "expire"u8, context[i]);
            }
        }

        context.Reply.Integer(1);
    }

    public static void DelIfEq(CommandContext context)
    {
        var entry = context.Find();
        if (!context.IsStringOrNone(entry))
        {
            return;
        }

        var isEqual = Holds(entry, context[2]);
        if (isEqual)
        {
            context.Table().Remove(context[1], context.NowMs);
            context.Notify(KeyEvents.Generic, "del"u8, context[1]);
        }

        context.Reply.Integer(isEqual ? 1 : 0);
    }

    public static void SetNx(CommandContext context)
    {
        var absent = !context.Find().Exists;
        if (absent)
        {
            context.Assign(1, context[2], Entry.NoExpiry);
        }

        context.Reply.Integer(absent ? 1 : 0);
    }

    public static void SetEx(CommandContext context) => SetWithExpiry(context, seconds: true);

    public static void PSetEx(CommandContext context) => SetWithExpiry(context, seconds: false);

    /// <summary>Sets an argument's key with a new expiry. A time in the past only removes the old value.</summary>
    public static void AssignExpiring(
        CommandContext context, int index, ReadOnlySpan<byte> value, long expireAtMs, bool looked = false)
    {
        if (context.HasPassed(expireAtMs))
        {
            context.Table(index).ExpireNow(context[index], context.NowMs);
            return;
        }

        context.Assign(index, value, expireAtMs, looked);
        context.Notify(KeyEvents.Generic, "expire"u8, context[index]);
    }

    private static void SetWithExpiry(CommandContext context, bool seconds)
    {
        if (SetOptions.TryExpireAt(context, 2, seconds, absolute: false, out var expireAtMs))
        {
            AssignExpiring(context, 1, context[3], expireAtMs);
            context.Reply.Ok();
        }
    }

    private static bool Holds(KeyEntry entry, ReadOnlySpan<byte> value) =>
        entry.Exists && entry.Text(stackalloc byte[IntegerText.MaxLength]).SequenceEqual(value);

    private static void Answer(CommandContext context, bool refused)
    {
        if (refused)
        {
            context.Reply.Null();
        }
        else
        {
            context.Reply.Ok();
        }
    }
}
