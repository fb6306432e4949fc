using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Eviction;
using Trefoil.KeyValue.Output;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Tracking;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Runs the commands in a connection's input in order, independently of the transport.</summary>
internal sealed class CommandLoop(
    Connection client, ShardMember member, Guard guard, ServerStatistics statistics, MemoryLimit memory,
    Monitors monitors, BusyScripts busy, Dispatcher dispatcher, RelayRoute route)
{
    /// <summary>Pending reply bytes at which the loop pauses to send, unless a larger output limit is configured.
    /// Bounds the memory that one slow reader holds.</summary>
    public const int PauseBytes = 1 << 20;

    /// <summary>The most that fits in one array, leaving room for another read.</summary>
    public const int MaxHeldBytes = 2000 << 20;

    private readonly OutputBudget _budget = member.Group.Output;
    private CommandParser _parser = new();
    private int _moves;
    private bool _parked;
    private bool _resumed;
    private int _batchStart;
    private OutputPressure _pressure; // when the latest command began

    /// <summary>Bytes needed to continue parsing, from the start of the incomplete command; 0 if unknown.</summary>
    public long Needed => _parser.Needed;

    public Connection Client => client;

    public RelayRoute Route => route;

    /// <summary>The work that <see cref="LoopState.Deferred"/> waits for.</summary>
    public ValueTask Work => client.Work;

    /// <summary><see cref="Work"/> has completed, with any outcome. For callers that poll instead of waiting.</summary>
    public bool IsWorkDone => Work.IsCompleted;

    /// <summary>The work ended with an unexpected error.</summary>
    public bool HasWorkFailed => Work.IsCompleted && !Work.IsCompletedSuccessfully;

    /// <summary>Resuming only writes a reply or dispatches again, so it is allowed while a script is busy.</summary>
    public bool ResumesWithoutKeys => client.Running is null && (_parked
        || client.LastCommand?.Has(CommandFlags.AllowBusy | CommandFlags.Blocking) == true);

    private bool MustClose => client.CloseAfterReply || client.Repetition == Repetition.Refused;

    /// <summary>Runs the complete commands in buffer[start..end) and advances <paramref name="start"/>.</summary>
    /// <remarks>Returns <see cref="LoopState.Full"/> after <paramref name="slice"/> bytes, for fairness.</remarks>
    public LoopState Run(byte[] buffer, ref int start, int end, int slice = int.MaxValue)
    {
        var hasTurn = client.Account.HasTurn;
        var state = RunRouted(buffer, ref start, end, slice);
        ReportReplies();
        if (hasTurn)
        {
            client.Account.EndTurn();
        }

        return state;
    }

    private void ReportReplies() => client.ReportOutput(wasAdmitted: _pressure != OutputPressure.Exceeded);

    private LoopState RunRouted(byte[] buffer, ref int start, int end, int slice)
    {
        var routed = route.Run(buffer, ref start, end);
        if (_moves != route.Moves)
        {
            (_moves, _parser) = (route.Moves, new());
        }

        if (routed is not null)
        {
            _parked = routed == LoopState.Deferred;
            return _parked ? Wait(new ValueTask(route.Work)) : routed.Value;
        }

        while (route.Backlog is { } backlog)
        {
            var early = RunHere(backlog.Bytes, ref backlog.Start, backlog.Bytes.Length, slice);
            if (early != LoopState.Hungry || (!backlog.Rest.IsEmpty && start == end))
            {
                return early;
            }

            // The backlog may end inside a command, which the buffer continues.
            var count = backlog.Rest.IsEmpty ? 0 : end - start;
            backlog.Append(buffer.AsSpan(start, count));
            start += count;
            route.Backlog = count == 0 ? null : backlog;
        }

        return RunHere(buffer, ref start, end, slice);
    }

    private LoopState RunHere(byte[] buffer, ref int start, int end, int slice)
    {
        if (route.Arrival is not { } arrival)
        {
            return RunCounted(buffer, ref start, end, slice);
        }

        if (arrival.Skip(ref start, end) is { } skipping)
        {
            return skipping;
        }

        _batchStart = start;
        var state = RunCounted(buffer, ref start, end, slice);
        arrival.Ran(start - _batchStart, state, _parked);
        return client.Repetition == Repetition.Refused ? LoopState.Abort : state;
    }

    private LoopState RunCounted(byte[] buffer, ref int start, int end, int slice)
    {
        if (monitors.Any)
        {
            // Monitors must see commands in execution order.
            client.Loops?.RunAlone();
        }

        var shard = client.Context.Shard = statistics.Hold();
        var batch = CommandBatch.Rent();
        try
        {
            return RunAll(batch, buffer, ref start, end, slice);
        }
        finally
        {
            client.Context.Timer.Settle();
            batch.Return();
            shard.Release();
        }
    }

    private LoopState RunAll(CommandBatch batch, byte[] buffer, ref int start, int end, int slice)
    {
        var (context, sliceEnd) = (client.Context, (long)start + slice);
        var nowMs = member.NowMs;
        context.NowMs = nowMs;
        client.LastInteractionMs = nowMs;
        client.Parking.Until = _resumed ? client.Parking.Until : 0;
        var mayReply = start < end || _resumed;
        _resumed = false;
        _parser.Limits = member.Settings.Limits;
        _parser.Unauthenticated = !client.Authenticated && guard.NeedsLogin;
        if (client.Running is not null && RunOn(context) is var paused and not LoopState.Hungry)
        {
            return paused;
        }

        _ = mayReply ? client.TakeMail() : client.TakeSomeMail();
        if (client.Streaming is { } stream)
        {
            return Stream(context, stream);
        }

        while (start < end)
        {
            var first = start;
            if (first > sliceEnd)
            {
                return LoopState.Full;
            }

            // A login may lift the parser's limits, so do not parse ahead before it. Others change between runs.
            var commands = _parser.IsBetweenCommands && !_parser.Unauthenticated
                ? batch.Read(buffer.AsSpan(start, end - start), _parser.Limits.MaxBulk, context)
                : default;
            var state = commands.IsEmpty
                ? RunOne(context, buffer, ref start, end)
                : RunBatch(batch, commands, buffer, ref start, sliceEnd);
            if (state != LoopState.Hungry)
            {
                return state;
            }

            if (start == first)
            {
                break;
            }
        }

        _parser.Trim();
        return MayHold(end - start) ? LoopState.Hungry : LoopState.Abort;
    }

    /// <summary>Whether this much input may be buffered. If not, counts that, and the caller must disconnect.</summary>
    public bool MayHold(int bytes)
    {
        var lacksMemory = bytes > PauseBytes && memory.AreQueriesTooLarge;
        if (bytes <= Math.Min(member.Settings.Limits.MaxQueryBuffer, MaxHeldBytes) && !lacksMemory)
        {
            return true;
        }

        statistics.QueryBufferLimitDisconnections++;
        member.Warn($"client {client.Address} is closed: {bytes} bytes of its commands are waiting to run. "
            + $"Send smaller pipelines, or raise {(lacksMemory ? "the memory limit" : "client-query-buffer-limit")}");
        return false;
    }

    /// <summary>Call after <see cref="Work"/> completes and before running again. Completes the reply, or lets a parked
    /// command run again.</summary>
    public void Resume()
    {
        client.Waiting = false;
        _resumed = true;
        client.CatchUp();
        if (_parked)
        {
            _parked = false;
        }
        else if (client.Running is null)
        {
            // Earlier output may have been sent meanwhile.
            var mark = client.Output.Length;
            client.Context.AnswerDeferred();
            if (client.Interrupted is null)
            {
                statistics.AnsweredLater(client.Context, mark);
                AfterReply(mark);
            }

            client.ReportOutput();
        }
    }

    /// <summary>Continues a transaction after a deferred command completes. It may be deferred again.</summary>
    private LoopState RunOn(CommandContext context)
    {
        var mark = client.Output.Length;
        context.Timer.Start();
        context.AnswerDeferred();
        using (RecordNote.By(client.Journal))
        {
            dispatcher.Transactions.Continue(context);
        }

        if (context.Deferred is { } work)
        {
            Silence(mark);
            return Wait(work);
        }

        AfterReply(mark);
        client.TakeMail();
        return MustClose ? LoopState.Closing : LoopState.Hungry;
    }

    /// <summary>Sends one chunk at a time, each after the previous one has been sent.</summary>
    private LoopState Stream(CommandContext context, SnapshotStream stream)
    {
        if (client.Output.Length > 0)
        {
            return LoopState.Full;
        }

        if (client.CloseAfterReply)
        {
            return LoopState.Closing;
        }

        context.Defer(NextPieceAsync(context, stream));
        return Wait(context.Deferred!.Value);
    }

    private LoopState Wait(ValueTask work)
    {
        client.Work = work;
        client.Waiting = true;
        return LoopState.Deferred;
    }

    private LoopState RunBatch(
        CommandBatch batch, ReadOnlySpan<ParsedCommand> commands, byte[] buffer, ref int start, long sliceEnd)
    {
        var context = client.Context;
        context.Timer.Start();
        foreach (ref readonly var command in commands)
        {
            if (start > sliceEnd)
            {
                return LoopState.Full;
            }

            context.Take(buffer, start, batch.Ranges, command);
            route.Arrival?.Begin(start - _batchStart, start - _batchStart + command.Length);
            var state = Execute(context, command.Spec, command.SharesClock);
            start += _parked ? 0 : command.Length;
            if (state != LoopState.Hungry)
            {
                return state;
            }

            if (!command.SharesClock)
            {
                context.Timer.Settle();
            }
        }

        return LoopState.Hungry;
    }

    /// <summary>Handles the next line, error or large command. Consumes nothing if it is incomplete.</summary>
    private LoopState RunOne(CommandContext context, byte[] buffer, ref int start, int end)
    {
        var status = _parser.Read(new ReadOnlySpan<byte>(buffer, start, end - start), out var consumed);
        if (status == ParseStatus.Error)
        {
            client.Output.Error(_parser.Error);
            client.CloseAfterReply = true;
            return LoopState.Closing;
        }

        var state = LoopState.Hungry;
        if (status == ParseStatus.Command)
        {
            var line = _parser.Line;
            context.Arguments(line ?? buffer, line is null ? start : 0, _parser.Ranges, _parser.Count);
            context.Timer.Start();
            route.Arrival?.Begin(start - _batchStart, start - _batchStart + consumed);
            state = Execute(context, context.Commands.Find(context[0]), sharesClock: false);
        }

        start += _parked ? 0 : consumed;
        return state;
    }

    private LoopState Execute(CommandContext context, CommandSpec? named, bool sharesClock)
    {
        if (named is null && HttpLine.Begins(context[0]))
        {
            HttpLine.Report(guard.Access.Audit, client.Ip);
            return LoopState.Abort;
        }

        context.Deferred = null;
        if (client.Tracker is Tracker tracker)
        {
            BeginTracked(context, tracker);
        }

        var output = client.Output;
        var mark = output.Length;
        try
        {
            _pressure = _budget.Pressure;
            if (_pressure == OutputPressure.None || named is null || client.Account.HasTurn)
            {
                dispatcher.Run(context, named, sharesClock);
            }
            else if (!TryRunPaced(context, named, sharesClock))
            {
                if (client.Account.IsClosed)
                {
                    return LoopState.Abort;
                }

                context.Parked = client.Account.RoomAsync(_pressure, client.Parking.Completions);
            }
        }
        catch (ReplyTooLongException)
        {
            // The command's changes so far are applied and logged, but no reply can be sent.
            client.Cut(statistics.OutputLimitDisconnections, "its reply is too long. Ask for less at a time");
            return LoopState.Abort;
        }

        if (context.Parked is { } landing)
        {
            context.Parked = null;
            _parked = true;
            return Wait(new ValueTask(landing));
        }

        if (context.Deferred is { } work && (client.Running is not null || !work.IsCompletedSuccessfully))
        {
            Silence(mark);
            return Wait(work);
        }

        var endsSilence = client.SilentCommands == 1; // What follows may have run before, and is then skipped.
        context.AnswerDeferred();
        AfterReply(mark);
        client.TakeMail();
        _parser.Unauthenticated &= !client.Authenticated;
        if (MustClose)
        {
            return LoopState.Closing;
        }

        return client.Streaming is not null || endsSilence ? LoopState.Full : StateOf(output.Length);
    }

    /// <summary>Whether the loop goes on with so many bytes of replies unsent.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private LoopState StateOf(int unsent)
    {
        if (_pressure == OutputPressure.Exceeded && unsent > ReplyPacing.PauseBytes)
        {
            return LoopState.Full;
        }

        return unsent > PauseBytes ? Overfull(unsent) : LoopState.Hungry;
    }

    /// <summary>False if the command must wait for room in the output budget, as if it had not been sent.</summary>
    private bool TryRunPaced(CommandContext context, CommandSpec spec, bool sharesClock)
    {
        if (ReplyPacing.MustWait(client, spec, _pressure))
        {
            return false;
        }

        var (output, allowance) = (client.Output, ReplyPacing.AllowanceOf(client, spec, _pressure));
        var (mark, maxBytes) = (output.Length, output.MaxBytes);
        output.MaxBytes = (int)Math.Min(maxBytes, (long)mark + (allowance ?? maxBytes));
        try
        {
            dispatcher.Run(context, spec, sharesClock);
            return true;
        }
        catch (ReplyTooLongException) when (allowance is not null)
        {
            output.Truncate(mark);
            output.Trim();
            return false;
        }
        finally
        {
            output.MaxBytes = maxBytes;
        }
    }

    /// <summary>Evicts early, so that the invalidations of evicted keys precede the reply, as in Valkey.</summary>
    private void BeginTracked(CommandContext context, Tracker tracker)
    {
        tracker.BeginCommand(context[0]);
        if (memory.IsExceeded && !busy.Any)
        {
            memory.TryMakeRoom();
            client.TakeMail();
        }
    }

    /// <summary>Discards a waiting transaction's partial reply if replies are off, since it could be sent.</summary>
    private void Silence(int mark)
    {
        if (client.Replies is ReplyMode.Off or ReplyMode.Skip)
        {
            client.Output.Truncate(mark);
        }
    }

    private void AfterReply(int mark)
    {
        ((Tracker?)client.Tracker)?.EndCommand(client.Transaction is not null);
        route.Arrival?.Answered(wasSilent: client.SilentCommands > 0);
        if (client.SilentCommands > 0)
        {
            client.SilentCommands--;
            client.CloseAfterReply |= client.Output.Written[mark..] is [(byte)'-', ..];
            client.Output.Truncate(mark);
        }

        switch (client.Replies)
        {
            case ReplyMode.On:
                return;
            case ReplyMode.SkipNext:
                client.Replies = ReplyMode.Skip;
                break;
            case ReplyMode.Skip:
                client.Replies = ReplyMode.On;
                break;
        }

        client.Output.Truncate(mark);
    }

    /// <summary>Continues up to a hard limit, which must be reachable. Without one, pauses to bound memory.</summary>
    private LoopState Overfull(int pending)
    {
        var limit = member.Settings.NormalOutput;
        if (limit.Hard == 0 || (pending <= limit.Hard && client.Account.HasTurn))
        {
            return LoopState.Full;
        }

        if (pending <= limit.Hard)
        {
            ReportReplies();
            return LoopState.Hungry;
        }

        client.Cut();
        return LoopState.Abort;
    }

    /// <summary>Awaits the next chunk. A failure or the end of the stream closes the connection.</summary>
    private static async ValueTask<Action<RespWriter>> NextPieceAsync(CommandContext context, SnapshotStream stream)
    {
        try
        {
            var chunk = await stream.NextAsync();
            return reply =>
            {
                context.Client.CloseAfterReply = chunk is null;
                reply.Raw(chunk);
            };
        }
        catch (IOException)
        {
            return _ => context.Client.Abort();
        }
    }
}
