using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.KeyValue.Tracking;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Runs the handler of a routed command under the locks it needs, as one log record.</summary>
internal sealed class CommandRunner(
    ShardMember member, SlotHolds holds, KeysInFlight inFlight, ClientPause pause, TrackingTable tracking,
    Router router, Admission admission)
{
    /// <summary>Waits for the other loops if the command must run alone. False if a pause began meanwhile.</summary>
    private bool Isolate(CommandContext context, CommandSpec spec)
    {
        context.Parked = Isolation.Isolate(context, spec) ? pause.Obstacle(context, spec) : null;
        return context.Parked is null;
    }

    public bool RunKeyless(CommandContext context, CommandSpec spec)
    {
        if (!Isolate(context, spec) || (inFlight.Any && IsParked(context, spec)))
        {
            return false;
        }

        if (!spec.Has(CommandFlags.Write | CommandFlags.ReadOnly))
        {
            ReplyLimit.Run(context, spec);
            return true;
        }

        if (RefusesUnloaded(context, spec) || !admission.TryPass(context, spec, out var term) || !holds.TryRunOnAll(context, spec))
        {
            return false;
        }

        context.Client.DependsOn(context.Store.LastLsn, term);
        return true;
    }

    /// <summary>Runs under the slot's lock. False, with the error written, if the routing is out of date.</summary>
    public bool RunInSlot(CommandContext context, CommandSpec spec, ClusterView view)
    {
        var table = context.Store.Table(context.Slot);
        lock (table)
        {
            if (!Admit(context, spec, view, table, out var term))
            {
                return false;
            }

            // Recheck under the lock: code that refuses writes and then counts keys lock by lock must see all keys.
            if (!CommandChecks.RefuseWrite(context, spec))
            {
                Handle(context, spec);
                ReadyKeys.Serve(member, table, term);
            }

            context.Client.DependsOn(table.LastLsn, term);
        }

        if (table.HasReadyKeys)
        {
            ReadyKeys.ServeUnlocked(member, table);
        }

        return true;
    }

    /// <summary>Like <see cref="RunInSlot"/>, for a command that may touch several tables or have no keys.</summary>
    public bool RunAcross(CommandContext context, CommandSpec spec, ClusterView view)
    {
        if (context.Slot < 0 && !Isolate(context, spec))
        {
            return false;
        }

        using var hold = new CommandHold(context);
        if (context.Locks!.IsAtomic != view.IsStandalone)
        {
            // The mode has changed since the command was routed.
            context.Parked = Task.CompletedTask;
            return false;
        }

        if (!Admit(context, spec, view, context.Slot < 0 ? null : context.Locks.Join(context.Slot), out var term))
        {
            return false;
        }

        context.IsOnPrimary = term != 0 || member.Gate.MayRun;
        context.ReadsAllTables = context.Slot < 0;
        if (!CommandChecks.RefuseWrite(context, spec))
        {
            Invoke(context, spec);
        }

        CommandHold.Finish(context, term);
        return true;
    }

    /// <summary>A replica that loads a snapshot has no keys in memory. True if the error was written.</summary>
    private static bool RefusesUnloaded(CommandContext context, CommandSpec spec)
    {
        var refuses = context.Store.IsUnloaded && !spec.Has(CommandFlags.Loading);
        if (refuses)
        {
            context.Reply.Error("LOADING This replica is loading its primary's keys"u8);
        }

        return refuses;
    }

    /// <summary>Runs under the lock of the first key's table. False if parked or an error was written.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Admit(CommandContext context, CommandSpec spec, ClusterView view, SlotTable? table, out int term)
    {
        term = 0;
        if ((inFlight.Any && IsParked(context, spec)) || !admission.TryPass(context, spec, out term))
        {
            return false;
        }

        // Rare: slots are moving, or the view became stale while this command waited for the lock.
        if ((view.HasMarks || table is { IsBarred: true } || !member.IsCurrent(view) || context.Store.WasSwapped
                || context.Store.IsUnloaded)
            && !AdmitAgain(context, spec, table, term))
        {
            return false;
        }

        table?.IsUntouched = LeavesNoTrace(context, spec);
        return true;
    }

    private bool AdmitAgain(CommandContext context, CommandSpec spec, SlotTable? table, int term)
    {
        if (RefusesUnloaded(context, spec))
        {
            return false;
        }

        // Which table has the key depends on the last SWAPDB.
        if (context.Store.WasSwapped)
        {
            context.Client.DependsOn(context.Store.Table(Tables.Catalog).LastLsn, term);
        }

        if (table is null)
        {
            return router.Route(context, spec, member.View) != Router.Refused;
        }

        if (router.Admit(context, spec, table))
        {
            return true;
        }

        if (context.Parked is null)
        {
            // ASK asserts that the key is not here, so hold the reply until its removal is committed.
            context.Client.DependsOn(table.LastLsn, term);
        }

        return false;
    }

    /// <summary>With CLIENT NO-TOUCH, this client's reads do not count as accesses, except for TOUCH.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool LeavesNoTrace(CommandContext context, CommandSpec spec) => context.Client.NoTouch && spec.Name != "touch";

    /// <summary>Keys in flight to another node cannot be read or changed until their location is known.</summary>
    private bool IsParked(CommandContext context, CommandSpec spec)
    {
        context.Parked = inFlight.Obstacle(context, spec);
        return context.Parked is not null;
    }

    public void RunLocked(CommandContext context, CommandSpec spec)
    {
        if (context.Slot >= 0)
        {
            context.Store.Table(context.Slot).IsUntouched = LeavesNoTrace(context, spec);
        }

        if (context.Slot >= 0 || context.Locks is not { IsAtomic: false } || !spec.Has(CommandFlags.Write)
            || spec.Reach == CommandReach.Catalog)
        {
            Invoke(context, spec);
        }
        else if (!holds.TryRunOnAllNow(context, spec))
        {
            context.Reply.Error("TRYAGAIN A hash slot is changing its owner"u8);
        }
    }

    /// <summary>Logs a command's changes as one WAL record, so that a crash keeps all or none of them.</summary>
    private void Handle(CommandContext context, CommandSpec spec)
    {
        if (!spec.IsReplicated)
        {
            Invoke(context, spec);
            return;
        }

        var table = context.Store.Table(context.Slot);
        table.BeginRecord();
        try
        {
            Invoke(context, spec);
            context.Client.Journal?.Complete();
        }
        finally
        {
            table.EndRecord();
        }

        context.Client.WrittenLsn = table.LastLsn;
    }

    private void Invoke(CommandContext context, CommandSpec spec)
    {
        if (spec.Reach == CommandReach.Script)
        {
            // Values that a script removes are freed after each of its commands.
            spec.Handler!(context);
            return;
        }

        using var garbage = Garbage.Defer();
        try
        {
            if (context.Store is { Tracking: null, KeepsExpired: false })
            {
                ReplyLimit.Run(context, spec);
            }
            else if (DoubtedClock.Refuses(context, spec))
            {
                context.Reply.Error(DoubtedClock.Refusal);
            }
            else
            {
                InvokeAsClient(context, spec);
            }
        }
        catch (InsufficientMemoryException)
        {
            context.Reply.Error(DataErrors.NoRoom);
        }
    }

    /// <summary>For client tracking and import mode, where the store must know which client runs a command.</summary>
    private void InvokeAsClient(CommandContext context, CommandSpec spec)
    {
        var (client, writes) = (context.Client.ScriptCaller ?? context.Client, spec.Has(CommandFlags.Write));
        TrackingTable.Writer = writes ? (Tracker?)client.Tracker : null;
        ImportMode.Expired =
            client.IsImportSource ? ExpiredKeys.Visible : writes ? ExpiredKeys.Removed : ExpiredKeys.Hidden;
        try
        {
            ReplyLimit.Run(context, spec);
        }
        finally
        {
            (TrackingTable.Writer, ImportMode.Expired) = (null, ExpiredKeys.Removed);
        }

        if (client.Tracker is Tracker tracker && spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.PubSub))
        {
            tracking.Remember(tracker, context, spec);
        }
    }
}
