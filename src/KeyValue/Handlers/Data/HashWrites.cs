using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using static Trefoil.KeyValue.Handlers.Data.HashOptions;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Commands that change hashes. Setting a field clears its expiry by default.</summary>
internal static class HashWrites
{
    public static void HSet(CommandContext context)
    {
        if (TrySetFields(context, out var created))
        {
            context.Reply.Integer(created);
        }
    }

    public static void HMSet(CommandContext context)
    {
        if (TrySetFields(context, out _))
        {
            context.Reply.Ok();
        }
    }

    public static void HSetNx(CommandContext context)
    {
        if (!HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        var absent = !hash.Contains(context[2]);
        if (absent)
        {
            hash.Set(context[2], context[3]);
            hash.Notify("hset"u8);
        }

        context.Reply.Integer(absent ? 1 : 0);
    }

    /// <summary>Checks in Valkey's order, because each has its own reply.</summary>
    public static void HSetEx(CommandContext context)
    {
        if (!TryParse(context, sets: true, out var options) || !HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        if (options.Key == (hash.Exists ? Option.Nx : Option.Xx))
        {
            context.Reply.Integer(0);
            return;
        }

        if (!options.TryTime(context, out var expireAtMs))
        {
            return;
        }

        for (var i = options.FirstField; i < context.Count && options.Fields != Option.None; i += 2)
        {
            if (options.Fields == (hash.Contains(context[i]) ? Option.Fnx : Option.Fxx))
            {
                context.Reply.Integer(0);
                return;
            }
        }

        SetFields(context, ref hash, options, expireAtMs);
        context.Reply.Integer(1);
    }

    public static void HGetEx(CommandContext context)
    {
        if (!TryParse(context, sets: false, out var options) || !HashEdit.TryOpen(context, context.Read(), out var hash)
            || !options.TryTime(context, out var expireAtMs))
        {
            return;
        }

        var changed = false;
        context.Reply.Array(context.Count - options.FirstField);
        for (var i = options.FirstField; i < context.Count; i++)
        {
            if (ReplyValue(context, hash, context[i], out var before)
                && (options.Expiry >= Option.Ex || (options.Expiry == Option.Persist && before != Entry.NoExpiry)))
            {
                hash.SetExpiry(context[i], expireAtMs);
                changed = true;
            }
        }

        if (changed)
        {
            hash.NotifyExpiry(expireAtMs);
        }
    }

    public static void HDel(CommandContext context)
    {
        if (!HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        var removed = 0;
        for (var i = 2; i < context.Count; i++)
        {
            removed += hash.Remove(context[i]) ? 1 : 0;
        }

        if (removed > 0)
        {
            hash.NotifyRemoval("hdel"u8);
        }

        context.Reply.Integer(removed);
    }

    public static void HGetDel(CommandContext context)
    {
        const int FirstField = 4;
        if (!HashArguments.TryCount(context, FirstField - 2) || !HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        var removed = false;
        context.Reply.Array(context.Count - FirstField);
        for (var i = FirstField; i < context.Count; i++)
        {
            removed |= ReplyValue(context, hash, context[i], out _) && hash.Remove(context[i]);
        }

        if (removed)
        {
            hash.NotifyRemoval("hdel"u8);
        }
    }

    /// <summary>False if the reply was null.</summary>
    private static bool ReplyValue(
        CommandContext context, in HashEdit hash, ReadOnlySpan<byte> field, out long expireAtMs)
    {
        if (hash.TryGet(field, out var value, out expireAtMs))
        {
            context.Reply.Bulk(value);
            return true;
        }

        context.Reply.Null();
        return false;
    }

    /// <summary>Fields whose time has passed count as set and then expired.</summary>
    private static void SetFields(CommandContext context, ref HashEdit hash, HashOptions options, long expireAtMs)
    {
        var hasPassed = expireAtMs <= context.ExpiredByMs();
        if (hasPassed && !hash.Exists)
        {
            context.Notify(KeyEvents.New, "new"u8, context[1]);
        }

        for (var i = options.FirstField; i < context.Count; i += 2)
        {
            if (hasPassed)
            {
                hash.Remove(context[i]);
                context.Store.FieldsExpired(1);
                continue;
            }

            if (options.Expiry == Option.KeepTtl)
            {
                hash.TryGet(context[i], out _, out expireAtMs);
            }

            hash.Set(context[i], context[i + 1], expireAtMs);
        }

        hash.Notify("hset"u8);
        if (options.Expiry >= Option.Ex)
        {
            hash.Notify("hexpire"u8);
        }

        if (hasPassed)
        {
            hash.NotifyRemoval("hexpired"u8);
        }
    }

    private static bool TrySetFields(CommandContext context, out int created)
    {
        created = 0;
        if (context.Count % 2 == 1)
        {
            context.WrongArity();
            return false;
        }

        if (!HashEdit.TryOpen(context, out var hash))
        {
            return false;
        }

        for (var i = 2; i < context.Count; i += 2)
        {
            created += hash.Set(context[i], context[i + 1]) ? 1 : 0;
        }

        hash.Notify("hset"u8);
        return true;
    }
}
