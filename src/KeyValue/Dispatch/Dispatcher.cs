using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Eviction;
using Trefoil.KeyValue.Tracking;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Redis' processCommand: lookup → arity → authentication → slot → owner → run under slot lock.</summary>
internal sealed class Dispatcher(
    ShardMember member, Router router, Guard guard, ServerStatistics statistics, MemoryLimit memory, Monitors monitors,
    BusyScripts busy, ClientPause pause, SlotHolds holds, KeysInFlight inFlight, TrackingTable tracking,
    CommandDiagnostics diagnostics, AdminAudit audit)
{
    /// <summary>A command with a longer reply is timed alone, because copying the reply takes time.</summary>
    private const int SmallReplyBytes = 1024;

    private readonly CommandChecks _checks = new(guard, memory);
    private readonly CommandRunner _runner = new(member, holds, inFlight, pause, tracking, router, new(member));
    private readonly ReplicationChecks _copies = new(member);
    private readonly DiskLimit _disk = new(member);
    private readonly NestedRouter _nested = new(member, inFlight, router);

    public TransactionRunner Transactions =>
        field ??= new(member, statistics, holds, inFlight, router, new(member), this);

    /// <summary>Runs, queues, parks or refuses the command in the context. <paramref name="named"/> is the command at
    /// argument 0, or null if unknown. For <paramref name="sharesClock"/> see <see cref="CommandTimer"/>.</summary>
    public void Run(CommandContext context, CommandSpec? named, bool sharesClock)
    {
        var mark = context.Reply.Length;
        var view = member.View;
        var spec = named is { SubcommandIndex: null } ? named : CommandChecks.Find(context, named);
        if (spec is not null
            && (Repetitions.Refuse(context.Client, spec) || (busy.Any && TryRunBesideScript(context, spec, mark))))
        {
            return;
        }

        if (spec is null || !Admit(context, spec, view))
        {
            if (context.Parked is not null)
            {
                return;
            }

            AbortTransaction(context, spec, mark);
            statistics.Rejected(context, spec, mark);
            EndAsking(context, spec);
            return;
        }

        if (pause.IsOn && pause.Obstacle(context, spec) is { } paused)
        {
            context.Parked = paused;
            return;
        }

        if (context.Command != spec || context.Client.LastCommand != spec)
        {
            context.Command = context.Client.LastCommand = spec;
        }

        if (context.Client.Transaction is not null && !spec.Has(CommandTraits.Immediate))
        {
            Transactions.Queue(context, spec, view.IsStandalone);
            return;
        }

        // EXEC leaves the arguments of its last command in the context.
        var name = monitors.Any && spec.Name == "exec" ? context[0].ToArray() : [];
        var ran = context.Client.Journal is { } journal && (spec.IsReplicated || spec.Name == "exec")
            ? RunWithReceipts(context, spec, view, journal)
            : RunAdmitted(context, spec, view);
        if (context.Parked is not null)
        {
            return; // It comes again, as if it had not been here: ASKING still holds.
        }

        if (ran)
        {
            RecordStatistics(context, spec, mark, sharesClock && context.Reply.Length - mark <= SmallReplyBytes);
            FeedMonitors(context, spec, name);
        }
        else
        {
            context.Timer.Start();
            statistics.Rejected(context, spec, mark);
        }

        EndAsking(context, spec);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool RunAdmitted(CommandContext context, CommandSpec spec, ClusterView view) =>
        context.SpansSlots || spec.Reach > (view.IsStandalone ? CommandReach.Keys : CommandReach.Databases)
            ? _runner.RunAcross(context, spec, view)
            : context.Slot < 0 ? _runner.RunKeyless(context, spec) : _runner.RunInSlot(context, spec, view);

    private bool RunWithReceipts(CommandContext context, CommandSpec spec, ClusterView view, IJournal journal)
    {
        using var authorship = RecordNote.By(journal);
        return RunAdmitted(context, spec, view);
    }

    /// <summary>The checks, in Valkey's order. The first that fails writes its error, or parks the command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Admit(CommandContext context, CommandSpec spec, ClusterView view) =>
        !_checks.Refuse(context, spec)
        && TryRoute(context, spec, view)
        && HasMemory(context, spec)
        && !_copies.Refuse(context, spec, view)
        && !(_disk.IsTight(view) && CommandChecks.RefuseFilling(context, spec, _disk))
        && MayQueue(context, spec, view)
        && !CommandChecks.RefuseListener(context, spec);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryRoute(CommandContext context, CommandSpec spec, ClusterView view) =>
        (context.Slot = router.Route(context, spec, view)) != Router.Refused;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool HasMemory(CommandContext context, CommandSpec spec) =>
        !memory.IsExceeded || !_checks.RefuseGrowth(context, spec);

    /// <summary>Runs during a busy script, possibly on its thread: must not lock slots, evict or run alone.</summary>
    private bool TryRunBesideScript(CommandContext context, CommandSpec spec, int mark)
    {
        var client = context.Client;
        if (!busy.IsOn)
        {
            // With one event loop, these would be read only after the threshold or after the script ends.
            var waits = spec.Has(CommandTraits.ControlsScripts);
            context.Parked = waits ? Task.Delay(TimeSpan.FromMilliseconds(5), member.Time) : null;
            return waits;
        }

        var isRefused = _checks.Refuse(context, spec) || CommandChecks.RefuseListener(context, spec);
        if (isRefused || !spec.Has(CommandFlags.AllowBusy))
        {
            if (!isRefused)
            {
                busy.Refuse(context);
            }

            AbortTransaction(context, spec, mark);
            statistics.Rejected(context, spec, mark);
        }
        else
        {
            (context.Command, client.LastCommand, context.Slot) = (spec, spec, Router.Keyless);
            if (client.Transaction is not null && !spec.Has(CommandTraits.Immediate))
            {
                Transactions.Queue(context, spec, member.View.IsStandalone);
                return true;
            }

            (spec.Name == "watch" ? TransactionCommands.WatchWhileBusy : spec.Handler!)(context);
            RecordStatistics(context, spec, mark, sharesClock: false);
            FeedMonitors(context, spec);
        }

        EndAsking(context, spec);
        return true;
    }

    /// <summary>In a transaction, the keys of an open slot are checked at queue time and again at EXEC.</summary>
    private bool MayQueue(CommandContext context, CommandSpec spec, ClusterView view)
    {
        if (context.Client.Transaction is null || !view.HasMarks || context.Slot < 0)
        {
            return true;
        }

        var table = context.Store.Table(context.Slot);
        lock (table)
        {
            if (router.Admit(context, spec, table))
            {
                return true;
            }

            context.Client.DependsOn(table.LastLsn, context.Parked is null ? member.Gate.Term : 0);
            return false;
        }
    }

    /// <summary>Runs a queued command whose lock, if it needs one, is held.</summary>
    public void RunQueued(CommandContext context, CommandSpec spec)
    {
        var mark = context.Reply.Length;
        if (guard.Refuse(context, spec) || TransactionLimits.Refuse(context, spec))
        {
            statistics.Rejected(context, spec, mark);
            return;
        }

        if (context.Locks is not null && !_nested.JoinQueued(context, spec))
        {
            statistics.Rejected(context, spec, mark);
            return;
        }

        _runner.RunLocked(context, spec);
        FeedMonitors(context, spec);
        RecordStatistics(context, spec, mark, sharesClock: false);
    }

    /// <summary>Runs a command of the script in <paramref name="outer"/>. False after an error reply.</summary>
    /// <remarks>The caller has checked arity and permissions, and counts a refusal.</remarks>
    public bool RunNested(CommandContext inner, CommandSpec spec, CommandContext outer)
    {
        (inner.Locks, inner.IsNested, inner.Command) = (outer.Locks, true, spec);
        if (CommandChecks.RefuseWrite(inner, spec) || !_nested.JoinNested(inner, spec, outer))
        {
            return false;
        }

        inner.Timer.Start();
        _runner.RunLocked(inner, spec);
        RecordStatistics(inner, spec, mark: 0, sharesClock: false);
        FeedMonitors(inner, spec);
        return true;
    }

    private void RecordStatistics(CommandContext context, CommandSpec spec, int mark, bool sharesClock)
    {
        var ticks = context.Timer.Ran(spec, sharesClock, diagnostics.SlowTicks);
        if (ticks >= diagnostics.SlowTicks)
        {
            diagnostics.RecordSlow(context, spec, ticks);
        }

        context.Client.Commands++;
        statistics.Answered(context, spec, mark);
        if (context.RequestBound + context.Reply.Length - mark >= diagnostics.NoticeBytes)
        {
            diagnostics.Traffic.Note(context, spec, context.Reply.Length - mark);
        }

        if (spec.IsAudited)
        {
            audit.Record(context, spec);
        }
    }

    /// <summary>Aborts the transaction when a command cannot be queued or EXEC cannot run.</summary>
    private void AbortTransaction(CommandContext context, CommandSpec? spec, int mark)
    {
        if (spec?.Name == "exec")
        {
            var reason = Encoding.Latin1.GetString(context.Reply.Written[(mark + 1)..]).TrimEnd();
            context.Reply.Truncate(mark);
            context.Reply.Error($"EXECABORT Transaction discarded because of: {(reason.StartsWith("ERR ", StringComparison.Ordinal) ? reason[4..] : reason)}");
            context.Client.Transaction = null;
            context.Client.DropWatches();
            FeedMonitors(context, spec);
        }
        else if (context.Client.Transaction is { } transaction)
        {
            transaction.IsAborted = true;
        }
    }

    /// <summary>ASKING lasts one command, whatever its outcome. Before MULTI, it lasts the transaction.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void EndAsking(CommandContext context, CommandSpec? spec)
    {
        if (context.Client.Asking && context.Client.Transaction is null && spec?.Name != "asking")
        {
            context.Client.Asking = false;
        }
    }

    private void FeedMonitors(CommandContext context, CommandSpec spec, ReadOnlySpan<byte> name = default)
    {
        if (monitors.Any)
        {
            monitors.Feed(context, spec, name);
        }
    }
}
