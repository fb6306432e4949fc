using Trefoil.KeyValue.Acl;

namespace Trefoil.KeyValue.Relay;

/// <summary>The primary's side of a relayed connection that can outlive it.</summary>
internal sealed class CheckpointWriter(Connection client, Guard guard, byte[] token)
{
    private long _consumed;
    private long _told;
    private Session? _session;
    private int _commands;

    /// <summary>Counts input that has run. If all of it is answered, says so behind the replies.</summary>
    public void Ran(int bytes, bool isAnswered)
    {
        _consumed += bytes;
        if (isAnswered && _consumed != _told)
        {
            _told = _consumed;
            var session = client.Transaction is null ? Session.Of(client, guard) : null;
            Write(
                session is null ? CheckpointKind.Pinned : CheckpointKind.Movable,
                session is null || session == _session ? null : session.Value.ToReplay());
            _session = session ?? _session;
        }
    }

    /// <summary>Hands the connection back to the relay. No more of its input may run.</summary>
    public void Release(Session session) => Write(CheckpointKind.Final, session.ToReplay(client.Transaction));

    private void Write(CheckpointKind kind, Replay? script)
    {
        _commands = script?.Silent ?? _commands;
        new Checkpoint(kind, _consumed, _commands + client.SilentCommands, script?.Input.Length ?? -1)
            .Write(client.Output, token);
        if (script is not null)
        {
            client.Output.Raw(script.Input);
        }
    }
}
