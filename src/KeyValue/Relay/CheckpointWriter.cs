using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Relay;

/// <summary>The primary's side of a relayed connection that can outlive it.</summary>
/// <param name="client">The connection.</param>
/// <param name="guard">Tells whether its login can move.</param>
/// <param name="keep">What the relay has asked for.</param>
/// <param name="input">How far the input has run.</param>
/// <param name="journal">Null if the connection's records get no receipts.</param>
internal sealed class CheckpointWriter(
    Connection client, Guard guard, KeepRequest keep, InputPosition input, Journal? journal)
{
    private long _told = input.Origin;
    private long? _toldOfCommand;
    private Session? _session; // what the relay's script rebuilds, if it does nothing else
    private int _commands;

    /// <summary>Says behind the replies that all input so far is answered.</summary>
    public void Answered()
    {
        if (input.Consumed == _told && _toldOfCommand is null)
        {
            return;
        }

        (_told, _toldOfCommand) = (input.Consumed, null);
        var session = Session.Of(client, guard);
        journal?.Settle(isInCommand: false);
        if (client.Transaction is null)
        {
            Write(CheckpointKind.Movable, input.Consumed, session);
        }
        else
        {
            // The relay keeps the transaction's input, which the next primary queues again.
            Write(CheckpointKind.Movable, input.TransactionStart, journal is null ? null : session, input.Queued);
        }
    }

    /// <summary>Says that the input before the last command is answered, while that command waits.</summary>
    public void Waiting()
    {
        // SYNC counts as answered once its first line is sent, and a checkpoint must not go back behind that.
        var hasBegunReply = client.Running is not null || client.Streaming is not null;
        if (journal is null || hasBegunReply || _toldOfCommand == input.CommandStart)
        {
            return;
        }

        _toldOfCommand = input.CommandStart;
        var (session, blocked) = (Session.Of(client, guard), client.Blocked);
        journal.Settle(isInCommand: true);
        if (blocked is { IsRewritten: true } && session is { } known)
        {
            var script = known.ToReplay(unanswered: blocked.Command);
            (_session, _commands) = (null, script.Silent);
            Write(new(CheckpointKind.Blocked, input.Consumed, script.Silent, 0), script, blocked.Waited, session);
        }
        else
        {
            Write(CheckpointKind.Blocked, input.CommandStart, session, waited: blocked?.Waited);
        }
    }

    /// <summary>Tells the relay that the connection ends for a reason, such as QUIT.</summary>
    public void Closing()
    {
        if (journal is not null)
        {
            Write(CheckpointKind.Pinned, input.Consumed, session: null);
        }
    }

    /// <summary>Hands the connection back to the relay. No more of its input may run.</summary>
    public void Release(Session session)
    {
        var script = session.ToReplay(client.Transaction, client.Interrupted?.Command);
        var checkpoint = new Checkpoint(CheckpointKind.Final, input.Consumed, script.Silent + client.SilentCommands, 0);
        Write(checkpoint, script, client.Interrupted?.Waited, session);
    }

    /// <summary>Raises the LSN that the relay knows, so that it stays within what the replicas remember.</summary>
    public bool Refresh()
    {
        if (journal?.TryAdvance() != true)
        {
            return false;
        }

        var mark = client.Output.Length;
        new Checkpoint(CheckpointKind.Refresh, 0, 0, -1) { Lsn = journal.Lsn }.Write(client.Output, keep.Token);
        journal.LeaveOut(mark);
        return true;
    }

    private void Write(CheckpointKind kind, long answered, Session? session, int queued = 0, TimeSpan? waited = null)
    {
        var script = session is null || session == _session ? null : session.Value.ToReplay();
        (_session, _commands) = (session ?? _session, script?.Silent ?? _commands);
        var silent = _commands + queued + client.SilentCommands;
        Write(new(session is null ? CheckpointKind.Pinned : kind, answered, silent, 0), script, waited, session);
    }

    private void Write(Checkpoint checkpoint, Replay? script, TimeSpan? waited, Session? session)
    {
        var mark = client.Output.Length;
        checkpoint = checkpoint with
        {
            Answered = checkpoint.Answered - input.Origin,
            ScriptBytes = script?.Input.Length ?? -1,
            Lsn = journal?.Lsn ?? 0,
            WaitedMs = waited is { TotalMilliseconds: var ms } ? (uint)Math.Clamp(ms, 1, uint.MaxValue) : 0,
        };
        checkpoint.Write(client.Output, keep.Token);
        client.Output.Raw(script?.Input);
        journal?.LeaveOut(mark);
        if (script is not null)
        {
            journal?.Told(session!.Value);
        }
    }
}
