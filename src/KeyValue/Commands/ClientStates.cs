using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>A connection's interface to its client tracking.</summary>
internal interface ITracker
{
    /// <summary>Sends pending invalidations. Called by the connection, between commands.</summary>
    void SendOwed();

    /// <summary>Reports that this many bytes of the connection's output were sent.</summary>
    void Sent(int bytes);
}

/// <summary>A connection's interface to the command that blocks it. Thread-safe.</summary>
internal interface IBlockedCommand
{
    /// <summary>Ends it with this reply; false if it has ended already. The caller holds no slot's lock.</summary>
    bool End(Action<RespWriter> answer);

    /// <summary>The client may be gone: nothing is popped, and the connection closes after earlier replies.</summary>
    void Abandon();
}
