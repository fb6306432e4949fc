using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Queues the commands after MULTI and runs them at EXEC.</summary>
/// <remarks>A transaction's keys are in one slot, as in Redis Cluster. Consecutive commands with keys run under one
/// hold of its lock and form one WAL record. Keyless commands run without the lock, because some lock other slots or
/// wait for consensus. While one waits, other clients proceed, and the rest of the transaction is then admitted to the
/// slot again. In standalone mode or with scripts, all commands up to one that waits run under <see cref="SlotLocks"/>
/// as one record.</remarks>
internal sealed class TransactionRunner(
    ShardMember member, ServerStatistics statistics, SlotHolds holds, KeysInFlight inFlight, Router router,
    Admission admission, Dispatcher dispatcher)
{
    /// <summary>Queues the command in the context, which is already routed to this node.</summary>
    public void Queue(CommandContext context, CommandSpec spec, bool isStandalone)
    {
        var transaction = context.Client.Transaction!;
        transaction.IsStandalone |= isStandalone;
        if (!transaction.IsAborted && !context.Client.HasBrokenWatch)
        {
            transaction.Add(context.Keep(spec));
        }

        if (transaction.Bytes > member.Settings.Limits.MaxQueryBuffer)
        {
            statistics.QueryBufferLimitDisconnections++;
            context.Client.Abort();
        }

        context.Reply.Simple("QUEUED"u8);
    }

    public void Exec(CommandContext context)
    {
        var client = context.Client;
        var transaction = client.Transaction;
        client.Transaction = null;
        if (transaction is null)
        {
            context.Reply.Error("ERR EXEC without MULTI"u8);
            return;
        }

        if (transaction.IsAborted)
        {
            context.Reply.Error("EXECABORT Transaction discarded because of previous errors."u8);
        }
        else if (router.RouteAll(context, transaction) is not Router.Refused and var slot)
        {
            Start(context, new TransactionRun(transaction, slot)
            {
                IsSpanning = transaction.IsStandalone || transaction.HasScripts || member.View.IsStandalone,
                StoreBytesBefore = member.Store.Bytes,
            });
        }

        if (context.Parked is not null)
        {
            client.Transaction = transaction;
            return;
        }

        if (client.Running is null)
        {
            client.DropWatches();
        }
    }

    /// <summary>Runs commands until none is left or one is deferred. Call again when that one completes.</summary>
    public void Continue(CommandContext context)
    {
        var run = context.Client.Running!;
        context.Deferred = null;
        while (!run.IsDone)
        {
            if (run.IsSpanning || run.Commands[run.Next].Slot >= 0)
            {
                RunInSlot(context, run);
            }
            else if (Obstacle(context, run) is { } landing)
            {
                context.Deferred = new ValueTask(landing);
            }
            else
            {
                RunKeyless(context, run);
            }

            if (context.Deferred is not null)
            {
                return;
            }
        }

        foreach (var (deliver, length) in run.Messages)
        {
            context.Client.LastMessage = member.Messages.Add(monitor: null, deliver, length);
        }

        context.Client.Running = null;
        context.Client.DropWatches();
        ServeReady(run);
    }

    /// <summary>Serves blocked clients after a transaction that ended unlocked; its writes were hidden
    /// before.</summary>
    private void ServeReady(TransactionRun run)
    {
        if (run.Slot >= 0 && member.Store.Table(run.Slot) is { HasReadyKeys: true } table)
        {
            ReadyKeys.ServeUnlocked(member, table);
        }
    }

    /// <summary>Runs a keyless command. If it still accesses the keyspace, a closed gate defers it.</summary>
    private void RunKeyless(CommandContext context, TransactionRun run)
    {
        var spec = run.Commands[run.Next].Spec;
        if (!spec.Has(CommandFlags.Write | CommandFlags.ReadOnly))
        {
            RunNext(context, run);
        }
        else if (TryPass(context, run, out var term))
        {
            if (spec.Has(CommandFlags.Write))
            {
                RunOnAllSlots(context, run);
            }
            else
            {
                RunNext(context, run);
            }

            context.Client.DependsOn(context.Store.LastLsn, term);
        }
    }

    /// <summary>As <see cref="SlotHolds.TryRunOnAll"/>.</summary>
    private void RunOnAllSlots(CommandContext context, TransactionRun run)
    {
        lock (holds.AllSlots)
        {
            if (holds.Any)
            {
                holds.Wait(context);
                PutOff(context, run);
            }
            else
            {
                RunNext(context, run);
            }
        }
    }

    /// <summary>Mid-transaction: true if the rest may run now; false if deferred or the next one is refused.</summary>
    private bool TryPass(CommandContext context, TransactionRun run, out int term)
    {
        if (admission.TryPass(context, run, out term))
        {
            return true;
        }

        PutOff(context, run);
        return false;
    }

    /// <summary>Defers the next command until it may run, or skips it if its error was written.</summary>
    private static void PutOff(CommandContext context, TransactionRun run)
    {
        if (context.Parked is { } opened)
        {
            context.Parked = null;
            context.Deferred = new ValueTask(opened);
        }
        else
        {
            run.Next++;
        }
    }

    /// <summary>Under the slot's lock: checks watches and admission, writes the reply header, and runs.</summary>
    private void Start(CommandContext context, TransactionRun run)
    {
        using (run.IsSpanning ? new CommandHold(context) : default)
        {
            var broken = context.Client.IsWatchBroken(context.NowMs);
            var table = TableOf(context, run);
            lock (table ?? (object)run)
            {
                if (!TryStart(context, run, table, broken, out var term))
                {
                    return;
                }

                context.Reply.Array(run.Commands.Count);
                context.Client.Running = run;
                if (!run.IsDone && (run.IsSpanning || run.Commands[0].Slot >= 0))
                {
                    RunSegment(context, run, table, term);
                }
            }
        }

        if (context.Deferred is null)
        {
            Continue(context);
        }
    }

    private bool TryStart(CommandContext context, TransactionRun run, SlotTable? table, bool broken, out int term)
    {
        term = 0;
        context.Parked = Obstacle(context, run);
        if (context.Parked is not null || !admission.TryPass(context, run, out term) || !Admit(context, run, table, term))
        {
            return false;
        }

        if ((run.IsStandalone && !context.Locks!.IsAtomic ? NestedRouter.NowSharded
            : run.Writes ? CommandChecks.WriteRefusal(context)
            : CommandChecks.ReadRefusal(context, run)) is { } reason)
        {
            context.Reply.Error($"EXECABORT Transaction discarded because of: {reason}");
            return false;
        }

        if (broken || context.Client.HasBrokenWatch)
        {
            context.Reply.NullArray();
            return false;
        }

        return true;
    }

    private static SlotTable? TableOf(CommandContext context, TransactionRun run) =>
        run.Slot < 0 ? null : context.Locks?.Join(run.Slot) ?? context.Store.Table(run.Slot);

    private void RunInSlot(CommandContext context, TransactionRun run)
    {
        using var hold = run.IsSpanning ? new CommandHold(context) : default;
        var table = TableOf(context, run);
        lock (table ?? (object)run)
        {
            if (Obstacle(context, run) is { } landing)
            {
                context.Deferred = new ValueTask(landing);
            }
            else if (!TryPass(context, run, out var term))
            {
                return;
            }
            else if (Admit(context, run, table, term))
            {
                RunSegment(context, run, table, term);
            }
            else
            {
                PutOff(context, run);
            }
        }
    }

    private bool Admit(CommandContext context, TransactionRun run, SlotTable? table, int term)
    {
        if (table is null || !(member.View.HasMarks || table.IsBarred || !member.View.Owns(run.Slot))
            || router.AdmitAll(context, run, table))
        {
            return true;
        }

        if (context.Parked is null)
        {
            // As in CommandRunner: hold the reply until the absence of the keys is committed.
            context.Client.DependsOn(table.LastLsn, term);
        }

        return false;
    }

    /// <summary>Runs commands up to the next keyless or deferred one, as one WAL record.</summary>
    private void RunSegment(CommandContext context, TransactionRun run, SlotTable? table, int term)
    {
        if (run.IsSpanning || table is null)
        {
            RunSpanning(context, run, term);
            return;
        }

        table.BeginRecord();
        try
        {
            do
            {
                RunNext(context, run);
            }
            while (!run.IsDone && run.Commands[run.Next].Slot >= 0 && context.Deferred is null);
        }
        finally
        {
            table.EndRecord();
            context.Client.WrittenLsn = run.Writes ? table.LastLsn : context.Client.WrittenLsn;
        }

        if (run.IsDone)
        {
            ReadyKeys.Serve(member, table, term);
        }

        context.Client.DependsOn(table.LastLsn, term);
    }

    private void RunSpanning(CommandContext context, TransactionRun run, int term)
    {
        context.IsOnPrimary = term != 0 || member.Gate.MayRun;
        do
        {
            RunNext(context, run);
        }
        while (!run.IsDone && context.Deferred is null);

        CommandHold.Finish(context, term);
    }

    private void RunNext(CommandContext context, TransactionRun run)
    {
        var command = run.Commands[run.Next++];
        context.Take(command);
        context.Deferred = null;
        dispatcher.RunQueued(context, command.Spec);
        if (context.Deferred is { IsCompletedSuccessfully: true })
        {
            context.Deferred = null;
            context.AnswerDeferred();
        }
    }

    /// <summary>The task to await if keys of the remaining commands are in flight to another node.</summary>
    private Task? Obstacle(CommandContext context, TransactionRun run)
    {
        for (var i = run.Next; inFlight.Any && i < run.Commands.Count; i++)
        {
            context.Take(run.Commands[i]);
            if (inFlight.Obstacle(context, run.Commands[i].Spec) is { } landing)
            {
                return landing;
            }
        }

        return null;
    }
}
