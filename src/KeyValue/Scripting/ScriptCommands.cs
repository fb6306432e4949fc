using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Scripting;

/// <summary>EVAL, EVALSHA, their read-only forms, and SCRIPT.</summary>
/// <remarks>The cache is used under <see cref="Engine.Store.SlotLocks"/>, which the dispatcher takes for a script.</remarks>
internal sealed class ScriptCommands(BusyScripts busy, ScriptHost scripts)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("eval", Eval),
        new("eval_ro", Eval),
        new("evalsha", EvalSha),
        new("evalsha_ro", EvalSha),
        new("script|load", Load),
        new("script|exists", Exists),
        new("script|show", Show),
        new("script|flush", Flush),
        new("script|kill", context => busy.Kill(context, functions: false)),
        new("script|debug", Debug),
        new("script|help", HelpText.Subcommands),
    ];

    private static ReadOnlySpan<byte> NoScript => "NOSCRIPT No matching script."u8;

    private void Eval(CommandContext context)
    {
        if (ScriptRun.TryCountKeys(context, out var keys)
            && scripts.Cache.Add(context, scripts, context[1], isPermanent: false) is { } script)
        {
            Run(context, script, keys);
        }
    }

    private void EvalSha(CommandContext context)
    {
        var keys = 0;
        if (context[1].Length == ScriptCache.ShaLength && !ScriptRun.TryCountKeys(context, out keys))
        {
            return;
        }

        if (scripts.Cache.Find(context, scripts, context[1]) is { } script)
        {
            Run(context, script, keys);
        }
        else
        {
            context.Reply.Error(NoScript);
        }
    }

    private void Run(CommandContext context, CachedScript script, int keys)
    {
        var cache = scripts.Cache;
        cache.Touch(script);
        scripts.Shared.Share(context.Client, script);
        cache.Engine!.Run(context, script.Function, script.Flags, keys);
    }

    private void Load(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        if (context.Client.Route.IsAtPrimary && context.Member.HasHeirs && context.IsAlone())
        {
            // A script that is loaded during a hand-over would stay behind.
            context.Parked = context.Member.Gate.Obstacle(context.Client.Parking, context.Member.Time, out _);
        }

        if (context.Parked is null && scripts.Cache.Add(context, scripts, context[2], isPermanent: true) is { } script)
        {
            scripts.Shared.Share(context.Client, script);
            context.Reply.Bulk(script.Sha);
        }
    }

    private void Exists(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            context.Reply.Integer(scripts.Cache.Find(context, scripts, context[i]) is null ? 0 : 1);
        }
    }

    private void Show(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        if (scripts.Cache.Find(context, scripts, context[2]) is { } script)
        {
            context.Reply.Bulk(script.Source);
        }
        else
        {
            context.Reply.Error(NoScript);
        }
    }

    private void Flush(CommandContext context)
    {
        using var hold = context.Store.Locks.Enter();
        if (context.Count == 2 || (context.Count == 3 && (context.Is(2, "SYNC"u8) || context.Is(2, "ASYNC"u8))))
        {
            scripts.Cache.Flush();
            scripts.Shared.Flush(context.Client);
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
