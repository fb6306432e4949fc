using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Commands.Session;

namespace Trefoil.KeyValue.Scripting;

/// <summary>EVAL, EVALSHA, their read-only forms, and SCRIPT.</summary>
/// <remarks>The cache is used under <see cref="Store.SlotLocks"/>, which the dispatcher takes for a script.</remarks>
internal static class ScriptCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("eval", Eval),
        new("eval_ro", Eval),
        new("evalsha", EvalSha),
        new("evalsha_ro", EvalSha),
        new("script|load", Load),
        new("script|exists", Exists),
        new("script|show", Show),
        new("script|flush", Flush),
        new("script|kill", context => context.Server.Busy.Kill(context, functions: false)),
        new("script|debug", Debug),
        new("script|help", HelpText.Subcommands),
    ];

    private static ReadOnlySpan<byte> NoScript => "NOSCRIPT No matching script."u8;

    private static void Eval(CommandContext context)
    {
        if (ScriptRun.TryCountKeys(context, out var keys)
            && context.Server.Scripts.Cache.Add(context, 1, isPermanent: false) is { } script)
        {
            Run(context, script, keys);
        }
    }

    private static void EvalSha(CommandContext context)
    {
        var keys = 0;
        if (context[1].Length == ScriptCache.ShaLength && !ScriptRun.TryCountKeys(context, out keys))
        {
            return;
        }

        if (context.Server.Scripts.Cache.Find(context[1]) is { } script)
        {
            Run(context, script, keys);
        }
        else
        {
            context.Reply.Error(NoScript);
        }
    }

    private static void Run(CommandContext context, CachedScript script, int keys)
    {
        var cache = context.Server.Scripts.Cache;
        cache.Touch(script);
        cache.Engine!.Run(context, script.Function, script.Flags, keys);
    }

    private static void Load(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        if (context.Server.Scripts.Cache.Add(context, 2, isPermanent: true) is { } script)
        {
            context.Reply.Bulk(script.Sha);
        }
    }

    private static void Exists(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            context.Reply.Integer(context.Server.Scripts.Cache.Find(context[i]) is null ? 0 : 1);
        }
    }

    private static void Show(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        if (context.Server.Scripts.Cache.Find(context[2]) is { } script)
        {
            context.Reply.Bulk(script.Source);
        }
        else
        {
            context.Reply.Error(NoScript);
        }
    }

    private static void Flush(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        if (context.Count == 2 || (context.Count == 3 && (context.Is(2, "SYNC"u8) || context.Is(2, "ASYNC"u8))))
        {
            context.Server.Scripts.Cache.Flush();
            context.Reply.Ok();
        }
        else
        {
            context.Reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option"u8);
        }
    }

    private static void Debug(CommandContext context)
    {
        if (context.Is(2, "NO"u8))
        {
            context.Reply.Ok();
        }
        else
        {
            context.Reply.Error(context.Is(2, "YES"u8) || context.Is(2, "SYNC"u8)
                ? "ERR Trefoil has no script debugger. Use redis.log in the script, or MONITOR to see its commands"u8
                : "ERR Use SCRIPT DEBUG YES/SYNC/NO"u8);
        }
    }
}
