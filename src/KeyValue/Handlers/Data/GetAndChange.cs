using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Commands that return the old value and change the key: GETSET, GETDEL, GETEX.</summary>
internal static class GetAndChange
{
    public static void GetSet(CommandContext context)
    {
        if (TryReply(context, out _))
        {
            context.Assign(1, context[2], Entry.NoExpiry);
        }
    }

    public static void GetDel(CommandContext context)
    {
        if (TryReply(context, out var exists) && exists)
        {
            context.Delete(1);
        }
    }

    public static void GetEx(CommandContext context)
    {
        if (!SetOptions.TryParse(context, 2, out var options) || !options.TryExpireAt(context, out var expireAtMs))
        {
            return;
        }

        var entry = context.Read();
        if (!entry.Exists || !entry.IsString)
        {
            if (context.IsStringOrNone(entry))
            {
                context.Reply.Null();
            }

            return;
        }

        context.Reply.StringOrNull(entry);
        if (options.HasExpiry || (options.Persist && entry.ExpireAtMs != Entry.NoExpiry))
        {
            context.ChangeExpiry(expireAtMs);
        }
    }

    private static bool TryReply(CommandContext context, out bool exists)
    {
        var entry = context.Read();
        exists = entry.Exists;
        if (!context.IsStringOrNone(entry))
        {
            return false;
        }

        context.Reply.StringOrNull(entry);
        return true;
    }
}
