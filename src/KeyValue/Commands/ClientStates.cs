using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>A connection's interface to its client tracking.</summary>
internal interface ITracker
{
    /// <summary>Sends pending invalidations. Called by the connection, between commands.</summary>
    /// <remarks>They stay pending while <see cref="Connection.IsBeingAnswered"/>.</remarks>
    void SendOwed();

    /// <summary>Reports that this many bytes of the connection's output were sent.</summary>
    void Sent(int bytes);
}

/// <summary>A connection's interface to the command that blocks it. Thread-safe.</summary>
internal interface IBlockedCommand
{
    /// <summary>The command as another primary must run it to go on waiting.</summary>
    QueuedCommand Command { get; }

    /// <summary>Whether <see cref="Command"/> differs from what the client sent, as when it names what <c>$</c> was.</summary>
    bool IsRewritten { get; }

    /// <summary>How long it has been blocked, also at earlier primaries.</summary>
    TimeSpan Waited { get; }

    /// <summary>It has ended, or another thread is serving it.</summary>
    bool IsOver { get; }

    /// <summary>Ends it with this reply; false if it has ended already. The caller holds no slot's lock.</summary>
    bool End(Action<RespWriter> answer);

    /// <summary>The client may be gone: nothing is popped, and the connection closes after earlier replies.</summary>
    void Abandon();

    /// <summary>Ends it without a reply and sets <see cref="Connection.Interrupted"/>, so that it can move.</summary>
    void Interrupt();
}

/// <summary>A blocked command that has not been answered, and must wait on at the next primary.</summary>
internal sealed record InterruptedCommand(QueuedCommand Command, TimeSpan Waited);

/// <summary>A relayed connection's interface to the receipts of its records.</summary>
internal interface IJournal : INoteAuthor
{
    /// <summary>The gate's term in which it arrived. Once that has ended, its relay may run the input elsewhere.</summary>
    int Term { get; }

    /// <summary>All records of the input that the relay has no replies for have a higher LSN.</summary>
    ulong Lsn { get; }

    /// <summary>The handler has returned, and its record is not appended yet. Call it under the command's locks.</summary>
    void Complete();

    /// <summary>The same for a blocked command, on the thread that has served it.</summary>
    void Served(byte[] reply);
}

/// <summary>Whether the current command was sent to an earlier primary, which has left no record of it.</summary>
internal enum Repetition : byte
{
    None,

    /// <summary>It was, so what it does outside the log may have happened.</summary>
    Possible,

    /// <summary>It would have done that again. The connection must close without a reply.</summary>
    Refused,
}
