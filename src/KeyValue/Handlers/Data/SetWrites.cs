using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>SADD, SREM, SMOVE.</summary>
internal static class SetWrites
{
    public static void SAdd(CommandContext context)
    {
        if (!context.TryFind<SetValue>(1, out var set))
        {
            return;
        }

        var added = 0;
        for (var i = 2; i < context.Count; i++)
        {
            added += context.Table().AddMember(context[1], ref set, context[i]) ? 1 : 0;
        }

        if (added > 0)
        {
            context.Notify(KeyEvents.Set, "sadd"u8, context[1]);
        }

        context.Reply.Integer(added);
    }

    public static void SRem(CommandContext context)
    {
        if (!context.TryFind<SetValue>(1, out var set))
        {
            return;
        }

        var removed = 0;
        for (var i = 2; i < context.Count && set is { Count: > 0 }; i++)
        {
            removed += context.Table().RemoveMember(set.Value, context[i]) ? 1 : 0;
        }

        if (removed > 0)
        {
            context.Table().NotifyRemoval(KeyEvents.Set, "srem"u8, context[1]);
        }

        context.Reply.Integer(removed);
    }

    /// <summary>As in Redis, an absent source gets its reply before the types are checked.</summary>
    public static void SMove(CommandContext context)
    {
        if (!context.Find().Exists)
        {
            context.Reply.Integer(0);
            return;
        }

        if (!context.TryFind<SetValue>(1, out var source) || !context.TryFind<SetValue>(2, out var target))
        {
            return;
        }

        if (source!.Value.Entry.Is(target?.Entry))
        {
            context.Reply.Integer(source.Value.Contains(context[3]) ? 1 : 0);
            return;
        }

        var moved = context.Table().RemoveMember(source.Value, context[3]);
        if (moved)
        {
            context.Table().NotifyRemoval(KeyEvents.Set, "srem"u8, context[1]);
            if (context.Table(2).AddMember(context[2], ref target, context[3]))
            {
                context.Notify(KeyEvents.Set, "sadd"u8, context[2]);
            }
        }

        context.Reply.Integer(moved ? 1 : 0);
    }
}
