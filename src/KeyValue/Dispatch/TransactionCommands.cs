using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>MULTI, EXEC, DISCARD, WATCH, UNWATCH.</summary>
internal sealed class TransactionCommands(TransactionRunner runner)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("multi", Multi),
        new("exec", runner.Exec),
        new("discard", Discard),
        new("watch", Watch),
        new("unwatch", Unwatch),
    ];

    /// <summary>Keys cannot be read while a script is busy, so they count as changed and EXEC returns nil.</summary>
    public static void WatchWhileBusy(CommandContext context)
    {
        context.Client.AddBrokenWatch(context[1].ToArray());
        context.Reply.Ok();
    }

    private static void Multi(CommandContext context)
    {
        context.Client.Transaction = new Transaction();
        context.Reply.Ok();
    }

    private static void Discard(CommandContext context)
    {
        if (context.Client.Transaction is null)
        {
            context.Reply.Error("ERR DISCARD without MULTI"u8);
            return;
        }

        context.Client.Transaction = null;
        context.Client.DropWatches();
        context.Reply.Ok();
    }

    /// <summary>Runs under the slot's lock, so that no change occurs between the lookup and the watch.</summary>
    private static void Watch(CommandContext context)
    {
        if (context.Client.SilentCommands > 0)
        {
            // The watch was set at an earlier primary, so a change may have gone unseen.
            WatchWhileBusy(context);
            return;
        }

        for (var i = 1; i < context.Count; i++)
        {
            var table = context.Table(i);

            // Remove an expired key first, so that its removal does not break the new watch.
            table.ExpireIfDue(context[i], context.NowMs);
            context.Client.AddWatch(new KeyWatch(table.Slot, context[i].ToArray()));
        }

        context.Reply.Ok();
    }

    private static void Unwatch(CommandContext context)
    {
        context.Client.DropWatches();
        context.Reply.Ok();
    }
}
