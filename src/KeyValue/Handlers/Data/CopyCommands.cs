using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>COPY, RENAME, RENAMENX: a value under another key, with its expiry.</summary>
internal static class CopyCommands
{
    public static void Copy(CommandContext context)
    {
        if (!TryOptions(context, out var replace, out var database))
        {
            return;
        }

        var isSameDatabase = database == context.Client.Database;
        if (isSameDatabase && context[1].SequenceEqual(context[2]))
        {
            context.Reply.Error("ERR source and destination objects are the same"u8);
            return;
        }

        var target = isSameDatabase ? context.Table(2) : context.TableIn(database, context[2]);
        if (!context.Read().Exists || (!replace && target.Contains(context[2], context.NowMs)))
        {
            context.Reply.Integer(0);
            return;
        }

        ValueTransfer.Copy(context.Table(), context[1], target, context[2], context.NowMs);
        target.Notify(KeyEvents.Generic, "copy_to"u8, context[2]);
        context.Reply.Integer(1);
    }

    public static void Rename(CommandContext context)
    {
        if (!context.Find().Exists)
        {
            context.Reply.Error(DataErrors.NoSuchKey);
            return;
        }

        Move(context);
        context.Reply.Ok();
    }

    public static void RenameNx(CommandContext context)
    {
        if (!context.Find().Exists)
        {
            context.Reply.Error(DataErrors.NoSuchKey);
        }
        else if (context.Table(2).Contains(context[2], context.NowMs))
        {
            context.Reply.Integer(0);
        }
        else
        {
            Move(context);
            context.Reply.Integer(1);
        }
    }

    private static void Move(CommandContext context)
    {
        if (!context[1].SequenceEqual(context[2]))
        {
            var mayHandOver = context.Member.View.MayHandOverValues;
            ValueTransfer.Move(context.Table(), context[1], context.Table(2), context[2], context.NowMs, mayHandOver);
            context.Notify(KeyEvents.Generic, "rename_from"u8, context[1]);
            context.Notify(KeyEvents.Generic, "rename_to"u8, context[2]);
        }
    }

    private static bool TryOptions(CommandContext context, out bool replace, out int database)
    {
        (replace, database) = (false, context.Client.Database);
        for (var i = 3; i < context.Count; i++)
        {
            if (context.Is(i, "REPLACE"u8))
            {
                replace = true;
            }
            else if (context.Is(i, "DB"u8) && i + 1 < context.Count)
            {
                if (!Databases.TryNumber(context, ++i, out database))
                {
                    return false;
                }
            }
            else
            {
                context.SyntaxError();
                return false;
            }
        }

        return database == context.Client.Database || Databases.AreOpen(context);
    }
}
