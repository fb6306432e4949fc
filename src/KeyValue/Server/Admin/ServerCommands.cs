using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>TIME, and the bindings of INFO, CONFIG and other commands about the server.</summary>
internal static class ServerCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        .. ReplicationCommands.Bindings,
        new("time", Time),
        new("lolwut", ServerVersion.Lolwut),
        new("module|list", context => context.Reply.Array(0)),
        new("module|help", HelpText.Subcommands),
        new("debug", DebugCommands.Run),
        new("info", InfoReply.Run),
        new("config|get", ConfigCommands.Get),
        new("config|set", ConfigCommands.Set),
        new("config|resetstat", ConfigCommands.ResetStatistics),
        new("config|rewrite", ConfigCommands.Rewrite),
        new("config|help", HelpText.Subcommands),
    ];

    private static void Time(CommandContext context)
    {
        var micros = context.IsNested ? context.Client.ScriptMicros : context.Server.Member.NowMicros;
        context.Reply.Array(2);
        context.Reply.BulkInteger(micros / 1_000_000);
        context.Reply.BulkInteger(micros % 1_000_000);
    }
}
