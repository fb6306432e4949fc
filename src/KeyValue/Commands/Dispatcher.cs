using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands.Transactions;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Commands;

/// <summary>From arguments to handler: lookup → arity → authentication → slot → owner → run under the slot's lock. Redis' processCommand.</summary>
internal sealed class Dispatcher
{
    /// <summary>A command with a longer reply is timed alone, because copying the reply takes time.</summary>
    private const int SmallReplyBytes = 1024;

    private readonly KeyValueServer _server;
    private readonly Router _router;
    private readonly CommandChecks _checks;
    private readonly CommandRunner _runner;
    private readonly ReplicationChecks _copies;
    private readonly NestedRouter _nested;

    public Dispatcher(KeyValueServer server)
    {
        _server = server;
        _router = new Router(server);
        var admission = new Admission(server);
        _checks = new CommandChecks(server);
        _runner = new CommandRunner(server, _router, admission, _checks);
        Transactions = new TransactionRunner(server, _router, admission, this);
        _copies = new ReplicationChecks(server);
        _nested = new NestedRouter(server, _router);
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
        var spec = named is { SubcommandIndex: null } ? named : _checks.Find(context, named);
        if (_server.Busy.Any && spec is not null && TryRunBesideScript(context, spec, mark))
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

        if (context.Client.Transaction is not null && !spec.Has(CommandTraits.Immediate))
        {
            Transactions.Queue(context, spec, view.IsStandalone);
            return;
        }

        // EXEC leaves the arguments of its last command behind.
        var name = _server.Monitors.Any && spec.Name == "exec" ? context[0].ToArray() : [];
        var ran = context.SpansSlots || spec.Reach > (view.IsStandalone ? CommandReach.Keys : CommandReach.Databases)
            ? _runner.RunAcross(context, spec, view)
            : context.Slot < 0 ? _runner.RunKeyless(context, spec) : _runner.RunInSlot(context, spec, view);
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
            _server.Statistics.Rejected(context, spec, mark);
        }

        EndAsking(context, spec);
    }

    /// <summary>The checks, in Valkey's order. The first that fails writes its error, or parks the command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Admit(CommandContext context, CommandSpec spec, ClusterView view) =>
        !_checks.Refuse(context, spec)
        && TryRoute(context, spec, view)
        && HasMemory(context, spec)
        && !_copies.Refuse(context, spec, view)
        && MayQueue(context, spec, view)
        && !CommandChecks.RefuseListener(context, spec);

    private bool TryRoute(CommandContext context, CommandSpec spec, ClusterView view) =>
        (context.Slot = _router.Route(context, spec, view)) != Router.Refused;

    private bool HasMemory(CommandContext context, CommandSpec spec) =>
        !_server.Memory.IsExceeded || !_checks.RefuseGrowth(context, spec);

    /// <summary>While a script is busy, perhaps on its thread: nothing here takes a slot's lock, evicts or runs alone.</summary>
    private bool TryRunBesideScript(CommandContext context, CommandSpec spec, int mark)
    {
        var (client, busy) = (context.Client, _server.Busy);
        if (!busy.IsOn)
        {
            // With one event loop these would be read only after the threshold, or the script's end.
            var waits = spec.Has(CommandTraits.ControlsScripts);
            context.Parked = waits ? Task.Delay(TimeSpan.FromMilliseconds(5), _server.Time) : null;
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
            _server.Statistics.Rejected(context, spec, mark);
        }
        else
        {
            (context.Command, client.LastCommand, context.Slot) = (spec, spec, Router.Keyless);
            if (client.Transaction is not null && !spec.Has(CommandTraits.Immediate))
            {
                Transactions.Queue(context, spec, _server.View.IsStandalone);
                return true;
            }

            (spec.Name == "watch" ? TransactionCommands.WatchWhileBusy : spec.Handler!)(context);
            RecordStatistics(context, spec, mark, sharesClock: false);
            FeedMonitors(context, spec);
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

    /// <summary>Runs a queued command whose lock, if it needs one, is held.</summary>
    public void RunQueued(CommandContext context, CommandSpec spec)
    {
        var mark = context.Reply.Length;
        if (_server.Guard.Refuse(context, spec))
        {
            _server.Statistics.Rejected(context, spec, mark);
            return;
        }

        if (context.Locks is not null && !_nested.JoinQueued(context, spec))
        {
            _server.Statistics.Rejected(context, spec, mark);
            return;
        }

        _runner.RunLocked(context, spec);
        FeedMonitors(context, spec);
        RecordStatistics(context, spec, mark, sharesClock: false);
    }

    /// <summary>Runs a command of the script that <paramref name="outer"/> runs. False if it was refused, with the error written.</summary>
    /// <remarks>The caller has checked arity and permissions, and counts a refusal.</remarks>
    public bool RunNested(CommandContext inner, CommandSpec spec, CommandContext outer)
    {
        (inner.Locks, inner.IsNested, inner.Command) = (outer.Locks, true, spec);
        if (_checks.RefuseWrite(inner, spec) || !_nested.JoinNested(inner, spec, outer))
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
        context.Timer.Ran(spec, sharesClock);
        context.Client.Commands++;
        _server.Statistics.Answered(context, spec, mark);
        if (context.RequestBound + context.Reply.Length - mark >= _server.NoticeBytes)
        {
            _server.Traffic.Note(context, spec, context.Reply.Length - mark);
        }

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
            FeedMonitors(context, spec);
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

    private void FeedMonitors(CommandContext context, CommandSpec spec, ReadOnlySpan<byte> name = default)
    {
        if (_server.Monitors.Any)
        {
            _server.Monitors.Feed(context, spec, name);
        }
    }
}
