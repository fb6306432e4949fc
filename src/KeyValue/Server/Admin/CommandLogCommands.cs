using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>COMMANDLOG, and SLOWLOG, which is its log of slow commands.</summary>
internal static class CommandLogCommands
{
    private const int DefaultCount = 10;

    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("slowlog|get", GetSlow),
        new("slowlog|len", context => context.Reply.Integer(context.Server.Diagnostics.SlowLog.Count)),
        new("slowlog|reset", context => Reset(context, context.Server.Diagnostics.SlowLog)),
        new("slowlog|help", HelpText.Subcommands),
        new("commandlog|get", Get),
        new("commandlog|len", Length),
        new("commandlog|reset", context => Reset(context, Named(context, 2))),
        new("commandlog|help", HelpText.Subcommands),
    ];

    private static void GetSlow(CommandContext context)
    {
        long count = DefaultCount;
        if (context.Count > 3)
        {
            context.UnknownSubcommand();
        }
        else if (context.Count == 2 || TryCount(context, out count))
        {
            Write(context, context.Server.Diagnostics.SlowLog, count);
        }
    }

    private static void Get(CommandContext context)
    {
        if (TryCount(context, out var count) && Named(context, 3) is { } log)
        {
            Write(context, log, count);
        }
    }

    private static void Length(CommandContext context)
    {
        if (Named(context, 2) is { } log)
        {
            context.Reply.Integer(log.Count);
        }
    }

    private static void Reset(CommandContext context, CommandLog? log)
    {
        if (log is not null)
        {
            log.Clear();
            context.Reply.Ok();
        }
    }

    private static bool TryCount(CommandContext context, out long count) =>
        context.TryInteger(2, -1, out count, "ERR count should be greater than or equal to -1"u8);

    /// <summary>The log named by an argument; null with the error written.</summary>
    private static CommandLog? Named(CommandContext context, int index)
    {
        var log = context.Is(index, "SLOW"u8) ? context.Server.Diagnostics.SlowLog
            : context.Is(index, "LARGE-REQUEST"u8) ? context.Server.Diagnostics.Traffic.LargeRequests
            : context.Is(index, "LARGE-REPLY"u8) ? context.Server.Diagnostics.Traffic.LargeReplies
            : null;
        if (log is null)
        {
            context.Reply.Error("ERR type should be one of the following: slow, large-request, large-reply"u8);
        }

        return log;
    }

    private static void Write(CommandContext context, CommandLog log, long count)
    {
        var entries = log.Newest(count < 0 ? long.MaxValue : count);
        context.Reply.Array(entries.Count);
        foreach (var entry in entries)
        {
            context.Reply.Array(6);
            context.Reply.Integer(entry.Id);
            context.Reply.Integer(entry.AtSeconds);
            context.Reply.Integer(entry.Amount);
            context.Reply.Array(entry.Arguments.Count);
            foreach (var argument in entry.Arguments)
            {
                context.Reply.Bulk(argument);
            }

            context.Reply.Bulk(entry.Client);
            context.Reply.Bulk(entry.ClientName);
        }
    }
}
