using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands.Data;
using Trefoil.KeyValue.Commands.Session;
using Trefoil.KeyValue.Commands.Transactions;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;

namespace Trefoil.KeyValue.Commands;

/// <summary>From arguments to handler: lookup → arity → authentication → slot → owner → run under the slot's lock. Redis' processCommand.</summary>
internal sealed class Dispatcher
{
    /// <summary>A command with a longer reply is timed alone, because copying the reply takes time.</summary>
    private const int SmallReplyBytes = 1024;

    private readonly KeyValueServer _server;
    private readonly CommandTable _table;
    private readonly Router _router;
    private readonly Admission _admission;
    private readonly CopyRules _copies;
    private readonly Joining _joining;

    public Dispatcher(KeyValueServer server)
    {
        _server = server;
        _table = server.Table;
        _router = new Router(server);
        _admission = new Admission(server);
        Transactions = new TransactionRunner(server, _router, _admission, this);
        _copies = new CopyRules(server);
        _joining = new Joining(server, _router);
    }

    /// <summary>MULTI and EXEC.</summary>
    public TransactionRunner Transactions { get; }

    /// <summary>Runs, queues, parks or refuses the command in the context.</summary>
    /// <param name="context">Has the arguments.</param>
    /// <param name="named">What argument 0 stands for; null if unknown.</param>
    /// <param name="sharesClock">See <see cref="CommandTimer"/>.</param>
    public void Run(CommandContext context, CommandSpec? named, bool sharesClock)
    {
        var mark = context.Reply.Length;
        var view = _server.View;
        var spec = named is { SubcommandIndex: null } ? named : Find(context, named);
        if (_server.Busy.Any && spec is not null && TryRunBesideScript(context, spec, mark))
        {
            return;
        }

        if (spec is null || Refuse(context, spec) || (context.Slot = _router.Route(context, spec, view)) == Router.Refused
            || (_server.Memory.IsExceeded && RefuseGrowth(context, spec)) || _copies.Refuse(context, spec, view)
            || !MayQueue(context, spec, view) || RefuseListener(context, spec))
        {
            if (context.Parked is not null)
            {
                return;
            }

            AbortTransaction(context, spec, mark);
            _server.Statistics.Rejected(context, spec, mark);
            EndAsking(context, spec);
            return;
        }

        if (_server.Pause.IsOn && _server.Pause.Obstacle(context, spec) is { } pause)
        {
            context.Parked = pause;
            return;
        }

        if (context.Command != spec || context.Client.LastCommand != spec)
        {
            context.Command = context.Client.LastCommand = spec;
        }

        if (context.Client.Transaction is not null && !TransactionCommands.IsImmediate(spec))
        {
            Transactions.Queue(context, spec, view.IsStandalone);
            return;
        }

        // EXEC leaves the arguments of its last command behind.
        var name = _server.Monitors.Any && spec.Name == "exec" ? context[0].ToArray() : [];
        var ran = context.SpansSlots || spec.Reach > (view.IsStandalone ? CommandReach.Keys : CommandReach.Databases)
            ? RunAcross(context, spec, view)
            : context.Slot < 0 ? RunKeyless(context, spec) : RunInSlot(context, spec, view);
        if (context.Parked is not null)
        {
            return; // It comes again, as if it had not been here: ASKING still holds.
        }

        if (ran)
        {
            Note(context, spec, mark, sharesClock && context.Reply.Length - mark <= SmallReplyBytes);
            Tell(context, spec, name);
        }
        else
        {
            context.Timer.Start();
            _server.Statistics.Rejected(context, spec, mark);
        }

        EndAsking(context, spec);
    }

    /// <summary>While a script is busy, perhaps on its thread: nothing here takes a slot's lock, evicts or runs alone.</summary>
    private bool TryRunBesideScript(CommandContext context, CommandSpec spec, int mark)
    {
        var (client, busy) = (context.Client, _server.Busy);
        if (!busy.IsOn)
        {
            // With one event loop these would be read only after the threshold, or the script's end.
            var waits = spec.Name is "script|kill" or "function|kill" or "function|stats" or "shutdown";
            context.Parked = waits ? Task.Delay(TimeSpan.FromMilliseconds(5), _server.Time) : null;
            return waits;
        }

        var isRefused = Refuse(context, spec) || RefuseListener(context, spec);
        if (isRefused || !spec.Has(CommandFlags.AllowBusy))
        {
            if (!isRefused)
            {
                busy.Refuse(context);
            }

            AbortTransaction(context, spec, mark);
            _server.Statistics.Rejected(context, spec, mark);
        }
        else
        {
            (context.Command, client.LastCommand, context.Slot) = (spec, spec, Router.Keyless);
            if (client.Transaction is not null && !TransactionCommands.IsImmediate(spec))
            {
                Transactions.Queue(context, spec, _server.View.IsStandalone);
                return true;
            }

            (spec.Name == "watch" ? TransactionCommands.WatchWhileBusy : spec.Handler!)(context);
            Note(context, spec, mark, sharesClock: false);
            Tell(context, spec);
        }

        EndAsking(context, spec);
        return true;
    }

    /// <summary>In a transaction the keys of an open slot are looked at when a command is queued, and again at EXEC.</summary>
    private bool MayQueue(CommandContext context, CommandSpec spec, ClusterView view)
    {
        if (context.Client.Transaction is null || !view.HasMarks || context.Slot < 0)
        {
            return true;
        }

        var table = context.Store.Table(context.Slot);
        lock (table)
        {
            if (_router.Admit(context, spec, table))
            {
                return true;
            }

            context.Client.DependsOn(table.LastLsn, context.Parked is null ? _server.Gate.Term : 0);
            return false;
        }
    }

    /// <summary>Waits for the other loops if the command must run alone. False if a pause has begun meanwhile.</summary>
    private bool Isolate(CommandContext context, CommandSpec spec)
    {
        context.Parked = Isolation.Isolate(context, spec) ? _server.Pause.Obstacle(context, spec) : null;
        return context.Parked is null;
    }

    private bool RunKeyless(CommandContext context, CommandSpec spec)
    {
        if (!Isolate(context, spec) || (_server.Migrations.InFlight.Any && IsParked(context, spec)))
        {
            return false;
        }

        if (!spec.Has(CommandFlags.Write | CommandFlags.ReadOnly))
        {
            spec.Handler!(context);
            return true;
        }

        if (!_admission.TryPass(context, spec, out var term) || !_server.Holds.TryRunOnAll(context, spec))
        {
            return false;
        }

        context.Client.DependsOn(context.Store.LastLsn, term);
        return true;
    }

    /// <summary>Runs under the slot's lock; false, with the error written, if the slot turned out to be no longer served as it was routed.</summary>
    private bool RunInSlot(CommandContext context, CommandSpec spec, ClusterView view)
    {
        var table = context.Store.Table(context.Slot);
        lock (table)
        {
            if (!Admit(context, spec, view, table, out var term))
            {
                return false;
            }

            // Again under the lock: who refuses writes and then counts the keys lock by lock must see them all.
            if (!RefuseWrite(context, spec))
            {
                Handle(context, spec);
                ReadyKeys.Serve(_server, table, term);
            }

            context.Client.DependsOn(table.LastLsn, term);
        }

        if (table.HasReadyKeys)
        {
            ReadyKeys.ServeUnlocked(_server, table);
        }

        return true;
    }

    /// <summary>As <see cref="RunInSlot"/>, for a command that may touch several tables. It need not have keys.</summary>
    private bool RunAcross(CommandContext context, CommandSpec spec, ClusterView view)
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

        context.IsOnPrimary = term != 0 || _server.Gate.MayRun;
        context.ReadsAllTables = context.Slot < 0;
        if (!RefuseWrite(context, spec))
        {
            Invoke(context, spec);
        }

        CommandHold.Finish(context, term);
        return true;
    }

    /// <summary>Under the lock of the first key's table: false if the command is parked, or its error is written.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Admit(CommandContext context, CommandSpec spec, ClusterView view, SlotTable? table, out int term)
    {
        term = 0;
        if ((_server.Migrations.InFlight.Any && IsParked(context, spec)) || !_admission.TryPass(context, spec, out term))
        {
            return false;
        }

        // Slots that move, and a view that grew old while this command waited for the lock: almost never.
        if ((view.HasMarks || table is { IsBarred: true } || !_server.IsCurrent(view) || context.Store.WasSwapped)
            && !AdmitAgain(context, spec, table, term))
        {
            return false;
        }

        table?.IsUntouched = LeavesNoTrace(context, spec);
        return true;
    }

    private bool AdmitAgain(CommandContext context, CommandSpec spec, SlotTable? table, int term)
    {
        // Which table has the key depends on the last SWAPDB.
        if (context.Store.WasSwapped)
        {
            context.Client.DependsOn(context.Store.Table(Tables.Catalog).LastLsn, term);
        }

        if (table is null)
        {
            return _router.Route(context, spec, _server.View) != Router.Refused;
        }

        if (_router.Admit(context, spec, table))
        {
            return true;
        }

        if (context.Parked is null)
        {
            // ASK says that the key is not here: not before it is certain that it stays away.
            context.Client.DependsOn(table.LastLsn, term);
        }

        return false;
    }

    /// <summary>CLIENT NO-TOUCH: what this client reads does not count as used, unless it says TOUCH.</summary>
    private static bool LeavesNoTrace(CommandContext context, CommandSpec spec) => context.Client.NoTouch && spec.Name != "touch";

    /// <summary>Keys on their way to another node may be neither read nor changed until it is known where they are.</summary>
    private bool IsParked(CommandContext context, CommandSpec spec)
    {
        context.Parked = _server.Migrations.InFlight.Obstacle(context, spec);
        return context.Parked is not null;
    }

    /// <summary>Runs a queued command whose lock, if it needs one, is held.</summary>
    public void RunQueued(CommandContext context, CommandSpec spec)
    {
        var mark = context.Reply.Length;
        if (_server.Guard.Refuse(context, spec))
        {
            _server.Statistics.Rejected(context, spec, mark);
            return;
        }

        if (context.Locks is not null && !_joining.JoinQueued(context, spec))
        {
            _server.Statistics.Rejected(context, spec, mark);
            return;
        }

        RunLocked(context, spec);
        Tell(context, spec);
        Note(context, spec, mark, sharesClock: false);
    }

    /// <summary>Runs a command of the script that <paramref name="outer"/> runs. False if it was refused, with the error written.</summary>
    /// <remarks>The caller has checked arity and permissions, and counts a refusal.</remarks>
    public bool RunNested(CommandContext inner, CommandSpec spec, CommandContext outer)
    {
        (inner.Locks, inner.IsNested, inner.Command) = (outer.Locks, true, spec);
        if (RefuseWrite(inner, spec) || !_joining.JoinNested(inner, spec, outer))
        {
            return false;
        }

        inner.Timer.Start();
        RunLocked(inner, spec);
        Note(inner, spec, mark: 0, sharesClock: false);
        Tell(inner, spec);
        return true;
    }

    private void RunLocked(CommandContext context, CommandSpec spec)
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
        else if (!_server.Holds.TryRunOnAllNow(context, spec))
        {
            context.Reply.Error("TRYAGAIN A hash slot is changing its owner"u8);
        }
    }

    private void Note(CommandContext context, CommandSpec spec, int mark, bool sharesClock)
    {
        context.Timer.Ran(spec, sharesClock);
        _server.Statistics.Answered(context, spec, mark);
        if (spec.IsAudited)
        {
            AdminAudit.Record(context, spec);
        }
    }

    /// <summary>What cannot be queued, or an EXEC that cannot run, makes the transaction void.</summary>
    private void AbortTransaction(CommandContext context, CommandSpec? spec, int mark)
    {
        if (spec?.Name == "exec")
        {
            var reason = Encoding.Latin1.GetString(context.Reply.Written[(mark + 1)..]).TrimEnd();
            context.Reply.Truncate(mark);
            context.Reply.Error($"EXECABORT Transaction discarded because of: {(reason.StartsWith("ERR ", StringComparison.Ordinal) ? reason[4..] : reason)}");
            context.Client.Transaction = null;
            context.Client.DropWatches();
            Tell(context, spec);
        }
        else if (context.Client.Transaction is { } transaction)
        {
            transaction.IsAborted = true;
        }
    }

    /// <summary>ASKING holds for one command, whatever became of it; before MULTI for the whole transaction.</summary>
    private static void EndAsking(CommandContext context, CommandSpec? spec)
    {
        if (context.Client.Asking && context.Client.Transaction is null && spec?.Name != "asking")
        {
            context.Client.Asking = false;
        }
    }

    /// <summary>What a command changes is one record of the log, so that a crash keeps all of it or nothing.</summary>
    private static void Handle(CommandContext context, CommandSpec spec)
    {
        if (!spec.Has(CommandFlags.Write))
        {
            Invoke(context, spec);
            return;
        }

        var table = context.Store.Table(context.Slot);
        table.BeginRecord();
        try
        {
            Invoke(context, spec);
        }
        finally
        {
            table.EndRecord();
        }

        context.Client.WrittenLsn = table.LastLsn;
    }

    private static void Invoke(CommandContext context, CommandSpec spec)
    {
        if (spec.Reach == CommandReach.Script)
        {
            // What its commands remove is freed after each of them.
            spec.Handler!(context);
            return;
        }

        using var garbage = Garbage.Defer();
        try
        {
            spec.Handler!(context);
        }
        catch (InsufficientMemoryException)
        {
            context.Reply.Error(DataErrors.NoRoom);
        }
    }

    private CommandSpec? Find(CommandContext context, CommandSpec? spec)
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
            context.Reply.Error(Encoding.Latin1.GetBytes($"ERR unknown subcommand '{name}'. Try {spec.Name.ToUpperInvariant()} HELP."));
        }

        return child;
    }

    /// <summary>Arity, a missing login or permission, a write while this node is offered to another cluster.</summary>
    private bool Refuse(CommandContext context, CommandSpec spec)
    {
        if (!spec.AcceptsArity(context.Count) || spec.Handler is null)
        {
            context.Reply.Error($"ERR wrong number of arguments for '{spec.Name}' command");
            return true;
        }

        if (_server.Guard.Refuse(context, spec))
        {
            return true;
        }

        if (context.Client.Transaction is not null && spec.Has(CommandFlags.NoMulti))
        {
            context.Reply.Error("ERR Command not allowed inside a transaction"u8);
            return true;
        }

        return RefuseWrite(context, spec);
    }

    private void Tell(CommandContext context, CommandSpec spec, ReadOnlySpan<byte> name = default)
    {
        if (_server.Monitors.Any)
        {
            _server.Monitors.Tell(context, spec, name);
        }
    }

    /// <summary>In RESP2 a subscriber's replies and messages cannot be told apart, so it may only speak of subscriptions; a monitor may not touch keys.</summary>
    private static bool RefuseListener(CommandContext context, CommandSpec spec)
    {
        if (context.Client.IsMonitor && (spec.IsReplicated || spec.Has(CommandFlags.ReadOnly)))
        {
            context.Reply.Error("ERR Replica can't interact with the keyspace"u8);
            return true;
        }

        if (!context.Client.IsSubscribed || context.Reply.Protocol == 3 || PubSubCommands.MaySubscriberSay(spec))
        {
            return false;
        }

        context.Reply.Error($"ERR Can't execute '{spec.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        return true;
    }

    private bool RefuseWrite(CommandContext context, CommandSpec spec)
    {
        if (!spec.Has(CommandFlags.Write) || _server.Cluster.AcceptsWrites)
        {
            return false;
        }

        context.Reply.Error(_server.Cluster.RefusalReason ?? "CLUSTERDOWN The cluster is down");
        return true;
    }

    /// <summary>
    /// Memory is full: makes room, and if that does not help refuses what may grow. After MULTI that is every command, as in Redis: what EXEC
    /// would need is not known yet.
    /// </summary>
    private bool RefuseGrowth(CommandContext context, CommandSpec spec)
    {
        context.LacksMemory = !_server.Memory.TryMakeRoom();
        if (!context.LacksMemory)
        {
            return false;
        }

        var transaction = context.Client.Transaction;
        var grows = spec.Has(CommandFlags.DenyOom)
            || (transaction is not null && (spec.Name == "exec" ? transaction.Grows : spec.Name is not ("discard" or "quit" or "reset")));
        if (grows)
        {
            context.Reply.Error("OOM command not allowed when used memory > 'maxmemory'."u8);
        }

        return grows;
    }

    private byte[] Unknown(CommandContext context)
    {
        if (_table.FindUnserved(context[0]) is { } unserved && Unserved.Reason(unserved) is { } reason)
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

    /// <summary>What Redis quotes of an argument: 128 bytes at most, and none from a zero byte on.</summary>
    private static ReadOnlySpan<byte> Clip(ReadOnlySpan<byte> argument)
    {
        argument = argument.Length > 128 ? argument[..128] : argument;
        var end = argument.IndexOf((byte)0);
        return end < 0 ? argument : argument[..end];
    }
}
