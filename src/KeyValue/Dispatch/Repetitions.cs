using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Keeps a command that acts outside the log from running twice. No receipt tells whether it has run.</summary>
/// <remarks>Not inside a script, which cannot stop halfway: its message may go out twice, but its writes never commit
/// without it.</remarks>
internal static class Repetitions
{
    /// <summary>True if the command must not run, and its client is to be closed without a reply.</summary>
    public static bool Refuse(Connection client, CommandSpec spec)
    {
        if (client.Repetition != Repetition.None && WouldActOutsideLog(client, spec))
        {
            client.Repetition = Repetition.Refused;
            return true;
        }

        return false;
    }

    private static bool WouldActOutsideLog(Connection client, CommandSpec spec) => client.Transaction switch
    {
        null => ActsOutsideLog(spec),
        var transaction => spec.Name == "exec" && transaction.Commands.Any(command => ActsOutsideLog(command.Spec)),
    };

    private static bool ActsOutsideLog(CommandSpec spec)
    {
        var administers = spec.Has(CommandFlags.Admin) && !spec.Has(CommandTraits.Unaudited);
        return administers || spec.Name is "publish" or "spublish" or "migrate" or "script|flush" or "script|kill"
            or "function|kill";
    }
}
