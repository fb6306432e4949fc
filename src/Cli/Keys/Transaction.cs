using Trefoil.Cli.Connections;
using Trefoil.Client;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

/// <summary>The client's copy of a connection's MULTI and WATCH state, from which another node can take over.</summary>
internal sealed class Transaction
{
    private bool _isWatching;
    private bool _hasError;

    /// <summary>MULTI and the commands after it; empty outside a transaction.</summary>
    public List<RespCommand> Queued { get; } = [];

    public bool IsOpen => Queued.Count > 0;

    /// <summary>Why the open or next transaction must not run; null if it may.</summary>
    public string? Doom { get; set; }

    /// <summary>Records a lost connection, which discards the node's transaction state.</summary>
    /// <param name="isRedirect">The queue will be resent to another node.</param>
    public void Disconnected(bool isRedirect) => Doom ??=
        _isWatching ? "its WATCH ended with an earlier connection"
        : IsOpen && !isRedirect ? "its connection was lost"
        : _hasError ? "one of its commands was refused"
        : null;

    /// <summary>For an EXEC reply, the last queued SELECT that succeeded. Call before <see cref="Saw"/>.</summary>
    public RespCommand? SelectRunBy(RespCommand command, RespReply reply) => command.Word(0) != "exec" ? null
        : Queued.Skip(1).Zip(reply.Items ?? []).LastOrDefault(ran => ran.First.Word(0) == "select" && !ran.Second.IsError).First;

    public void Saw(RespCommand command, RespReply reply)
    {
        switch (command.Word(0))
        {
            case "exec" or "discard" when IsOpen && (!reply.IsError || command.Word(0) == "exec"):
            case "reset" when !reply.IsError:
            case "unwatch" when !IsOpen && !reply.IsError:
                End();
                break;
            case "watch":
                _isWatching |= !reply.IsError;
                break;
            case "multi" when IsOpen || reply.IsError:
                break;
            case "multi":
            case var _ when IsOpen:
                Queued.Add(command);
                _hasError |= reply.IsError;
                break;
        }
    }

    public void End()
    {
        Queued.Clear();
        (_isWatching, _hasError, Doom) = (false, false, null);
    }
}
