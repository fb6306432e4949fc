using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>HEXPIRE, HTTL and their variants, and HPERSIST. Each returns a number per field.</summary>
internal static class HashExpiry
{
    private const int NoField = -2, NoExpiry = -1, Unchanged = 0, Changed = 1, Removed = 2;

    /// <summary>Position of FIELDS in commands without options. As in Valkey 9.1, the word is not checked.</summary>
    private const int FieldsAt = 2;

    public static void HExpire(CommandContext context) => Expire(context, context.NowMs, 1000);

    public static void HPExpire(CommandContext context) => Expire(context, context.NowMs, 1);

    public static void HExpireAt(CommandContext context) => Expire(context, 0, 1000);

    public static void HPExpireAt(CommandContext context) => Expire(context, 0, 1);

    public static void HTtl(CommandContext context) => Answer(context, context.NowMs, 1000);

    public static void HPTtl(CommandContext context) => Answer(context, context.NowMs, 1);

    public static void HExpireTime(CommandContext context) => Answer(context, 0, 1000);

    public static void HPExpireTime(CommandContext context) => Answer(context, 0, 1);

    public static void HPersist(CommandContext context)
    {
        if (!HashArguments.TryCount(context, FieldsAt) || !HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        var changed = false;
        context.Reply.Array(context.Count - FieldsAt - 2);
        for (var i = FieldsAt + 2; i < context.Count; i++)
        {
            var exists = hash.TryGet(context[i], out _, out var before);
            if (before != Entry.NoExpiry)
            {
                hash.SetExpiry(context[i], Entry.NoExpiry);
                changed = true;
            }

            context.Reply.Integer(!exists ? NoField : before == Entry.NoExpiry ? NoExpiry : Changed);
        }

        if (changed)
        {
            hash.NotifyExpiry(Entry.NoExpiry);
        }
    }

    private static void Expire(CommandContext context, long startMs, int unit)
    {
        if (!HashArguments.TryFindFields(context, 3, out var fieldsAt)
            || !ExpireCommands.TryCondition(context, fieldsAt, out var condition)
            || !HashArguments.TryCount(context, fieldsAt)
            || !HashArguments.TryTime(context, 2, startMs, unit, out var expireAtMs)
            || !HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        var changed = false;
        context.Reply.Array(context.Count - fieldsAt - 2);
        for (var i = fieldsAt + 2; i < context.Count; i++)
        {
            var exists = hash.TryGet(context[i], out _, out var before);
            var applies = exists && ExpireCommands.Holds(condition, before, expireAtMs);
            if (applies)
            {
                hash.SetExpiry(context[i], expireAtMs);
                changed = true;
            }

            context.Reply.Integer(
                !exists ? NoField : !applies ? Unchanged : expireAtMs > context.ExpiredByMs() ? Changed : Removed);
        }

        if (changed)
        {
            hash.NotifyExpiry(expireAtMs);
        }
    }

    private static void Answer(CommandContext context, long startMs, int unit)
    {
        if (!HashArguments.TryCount(context, FieldsAt, error: "ERR syntax error"u8)
            || !context.TryRead(1, out HashValue? found))
        {
            return;
        }

        var nowMs = context.ExpiredByMs();
        context.Reply.Array(context.Count - FieldsAt - 2);
        for (var i = FieldsAt + 2; i < context.Count; i++)
        {
            context.Reply.Integer(
                found is not { } hash || !hash.TryGet(context[i], nowMs, out _, out var expireAtMs) ? NoField
                : expireAtMs == Entry.NoExpiry ? NoExpiry
                : (long)(((ulong)Math.Max(0, expireAtMs - startMs) + (uint)(unit / 2)) / (uint)unit));
        }
    }
}
