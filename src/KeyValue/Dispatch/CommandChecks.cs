using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Eviction;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Checks that do not depend on a command's keys. Each writes the error if it fails.</summary>
internal sealed class CommandChecks(Guard guard, MemoryLimit memory)
{
    public static CommandSpec? Find(CommandContext context, CommandSpec? spec)
    {
        if (spec is null)
        {
            context.Reply.Error(Unknown(context));
            return null;
        }

        if (context.Count == 1)
        {
            return spec;
        }

        var child = CommandTable.Find(spec, context[1]);
        if (child is null)
        {
            var name = Encoding.Latin1.GetString(Clip(context[1]));
            var unserved = context.Commands.FindUnserved(Encoding.Latin1.GetBytes($"{spec.Name}|{name}"));
            var advice = (unserved is null ? null : Unserved.Reason(unserved))
                ?? $"Try {spec.Name.ToUpperInvariant()} HELP";
            context.Reply.Error(Encoding.Latin1.GetBytes($"ERR unknown subcommand '{name}'. {advice}."));
        }

        return child;
    }

    /// <summary>Checks arity, login, permissions, and whether the cluster takes this kind of command now.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Refuse(CommandContext context, CommandSpec spec)
    {
        if (!spec.AcceptsArity(context.Count) || spec.Handler is null)
        {
            return Fail(context, "ERR wrong number of arguments for '", spec, "' command");
        }

        if (guard.Refuse(context, spec))
        {
            return true;
        }

        if (context.Client.Transaction is not null && spec.Has(CommandFlags.NoMulti))
        {
            return Fail(context, "ERR Command '", spec, "' not allowed inside a transaction");
        }

        return RefuseWrite(context, spec) || (context.Store.WriteRefusal is not null && RefuseRead(context, spec));
    }

    /// <summary>Limits a RESP2 subscriber to subscription commands, because it cannot distinguish replies from
    /// messages. A monitor may not access keys.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool RefuseListener(CommandContext context, CommandSpec spec) =>
        (context.Client.IsMonitor || context.Client.IsSubscribed) && RefuseInMode(context, spec);

    private static bool RefuseInMode(CommandContext context, CommandSpec spec)
    {
        if (context.Client.IsMonitor && (spec.IsReplicated || spec.Has(CommandFlags.ReadOnly)))
        {
            context.Reply.Error("ERR Replica can't interact with the keyspace"u8);
            return true;
        }

        if (!context.Client.IsSubscribed || context.Reply.Protocol == 3 || spec.Has(CommandTraits.ForSubscribers))
        {
            return false;
        }

        context.Reply.Error($"ERR Can't execute '{spec.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool RefuseWrite(CommandContext context, CommandSpec spec)
    {
        if (!spec.Has(CommandFlags.Write) || WriteRefusal(context) is not { } refusal)
        {
            return false;
        }

        context.Reply.Error(refusal);
        return true;
    }

    /// <summary>Null unless this node is offered to another cluster, or its cluster takes no writes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? WriteRefusal(CommandContext context) =>
        !context.Cluster.AcceptsWrites ? context.Cluster.RefusalReason ?? "CLUSTERDOWN The cluster is down"
        : context.Locks is { } held ? held.WriteRefusal
        : context.Store.WriteRefusal;

    /// <summary>For reads that were queued before the cluster began to refuse them.</summary>
    public static string? ReadRefusal(CommandContext context, TransactionRun run) =>
        context.Store.WriteRefusal is not null && run.Commands.Any(command => ReadsKeys(command.Spec))
            ? context.Member.View.ReadRefusal
            : null;

    /// <summary>Called when memory is full. Evicts, and if that fails, refuses commands that may grow.</summary>
    public bool RefuseGrowth(CommandContext context, CommandSpec spec)
    {
        context.LacksMemory = !memory.TryMakeRoom();
        if (!context.LacksMemory)
        {
            return false;
        }

        var grows = spec.Has(CommandFlags.DenyOom) || (spec.Name == "exec" && context.Client.Transaction is { Grows: true });
        if (grows)
        {
            context.Reply.Error("OOM command not allowed when used memory > 'maxmemory'."u8);
        }

        return grows;
    }

    /// <summary>Called when the disk is nearly full.</summary>
    public static bool RefuseFilling(CommandContext context, CommandSpec spec, DiskLimit disk)
    {
        var queued = spec.Name == "exec" ? context.Client.Transaction : null;
        var grows = queued?.Grows ?? spec.Has(CommandFlags.DenyOom);
        if (!(queued?.Writes ?? spec.Has(CommandFlags.Write))
            || disk.Refusal(grows, queued?.Bytes ?? context.RequestBound) is not { } refusal)
        {
            return false;
        }

        context.Reply.Error(refusal);
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool Fail(CommandContext context, string before, CommandSpec spec, string after)
    {
        context.Reply.Error(before + spec.Name + after);
        return true;
    }

    private static bool ReadsKeys(CommandSpec spec) =>
        spec.Has(CommandFlags.ReadOnly) || spec.Reach == CommandReach.Script || spec.Name == "sync";

    private static bool RefuseRead(CommandContext context, CommandSpec spec)
    {
        if (!ReadsKeys(spec) || context.Member.View.ReadRefusal is not { } refusal)
        {
            return false;
        }

        context.Reply.Error(refusal);
        return true;
    }

    private static byte[] Unknown(CommandContext context)
    {
        if (context.Commands.FindUnserved(context[0]) is { } unserved && Unserved.Reason(unserved) is { } reason)
        {
            return Encoding.Latin1.GetBytes($"ERR unknown command '{Encoding.Latin1.GetString(Clip(context[0]))}': {reason}");
        }

        var text = new StringBuilder($"ERR unknown command '{Encoding.Latin1.GetString(Clip(context[0]))}', with args beginning with: ");
        var used = 0;
        for (var i = 1; i < context.Count && used < 128; i++)
        {
            var argument = Clip(context[i]);
            var shown = Encoding.Latin1.GetString(argument[..Math.Min(argument.Length, 128 - used)]);
            text.Append('\'').Append(shown).Append("' ");
            used += shown.Length + 3;
        }

        return Encoding.Latin1.GetBytes(text.ToString());
    }

    /// <summary>The part of an argument that Redis quotes: at most 128 bytes, up to the first zero byte.</summary>
    private static ReadOnlySpan<byte> Clip(ReadOnlySpan<byte> argument)
    {
        argument = argument.Length > 128 ? argument[..128] : argument;
        var end = argument.IndexOf((byte)0);
        return end < 0 ? argument : argument[..end];
    }
}
