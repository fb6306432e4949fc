namespace Trefoil.KeyValue.Commands;

/// <summary>Why a connection's command loop returned.</summary>
internal enum LoopState
{
    /// <summary>All complete commands have run; more bytes are needed.</summary>
    Hungry,

    /// <summary>A command is waiting for slow work. Resume when the work completes.</summary>
    Deferred,

    /// <summary>Enough replies are pending. Send them, then resume.</summary>
    Full,

    /// <summary>Send the pending output, then close.</summary>
    Closing,

    /// <summary>Close at once.</summary>
    Abort,

    /// <summary>The socket carries the clients of a relay from now on. Only the epoll transport allows it.</summary>
    Shared,
}
