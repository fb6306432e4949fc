using Trefoil.KeyValue.Commands;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Blocking;

/// <summary>WAIT or WAITAOF: blocks until enough copies of the client's writes exist. <paramref name="isMet"/> tests
/// that, on any thread, whenever a copy advances. <paramref name="answer"/> writes the counts at that time, sufficient
/// or not.</summary>
internal sealed class BlockedWait(Connection client, BlockedCommands all, Func<bool> isMet, Action<RespWriter> answer)
    : BlockedCommand(client, all, answer)
{
    private const string Unblocked = "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

    /// <summary>Call in the connection's event-loop context instead of <see cref="BlockedCommand.Begin"/>.</summary>
    public void Wait(TimeSpan timeout)
    {
        Begin(timeout);
        var view = Member.Replication;
        view.Add(Look);
        if (IsOver)
        {
            view.Remove(Look); // It left before it was there.
        }

        // Check again: progress between the first check and the registration raised no callback.
        Look();
    }

    /// <summary>Ends the wait if its condition is met. Callable from any thread.</summary>
    public void Look()
    {
        if (!IsOver && isMet())
        {
            End();
        }
    }

    /// <summary>A replica has no copies to count, so the wait fails.</summary>
    public override string? Redirection() => Member.View.IsReplica ? Unblocked : null;

    protected override void Leave() => Member.Replication.Remove(Look);
}
