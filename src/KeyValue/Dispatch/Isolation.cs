using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Decides which commands run while all other event loops wait.</summary>
/// <remarks>A slot's lock isolates a command with keys. Other commands run alone unless their table row opts out, so a
/// new command may use server state and other connections as if single-threaded.</remarks>
internal static class Isolation
{
    /// <summary>Before a command without keys: waits for the other loops if it must. True if it is now alone.</summary>
    public static bool Isolate(CommandContext context, CommandSpec spec)
    {
        if (context.Client.Loops is not { IsAlone: false } loops || spec.Has(CommandTraits.Concurrent)
            || (spec.Name == "exec" && IsWithinOneSlot(context)))
        {
            return false;
        }

        loops.RunAlone();
        context.NowMs = context.Member.NowMs;
        context.Timer.Start();
        return true;
    }

    /// <summary>Whether one hold of one slot's lock covers all commands and watches of the transaction.</summary>
    private static bool IsWithinOneSlot(CommandContext context)
    {
        if (context.Client.Transaction is not { Commands: [var first, ..] commands })
        {
            return true;
        }

        for (var i = 1; i < commands.Count; i++)
        {
            if (commands[i].Slot != first.Slot)
            {
                return false;
            }
        }

        return first.Slot >= 0 && context.Client.WatchesOnly(first.Slot);
    }
}
