namespace Trefoil.KeyValue.Commands;

/// <summary>Why a connection's command loop returned.</summary>
internal enum LoopState
{
    /// <summary>Everything complete has run; more bytes are needed.</summary>
    Hungry,

    /// <summary>A command waits for something slow: run on when its work is done.</summary>
    Deferred,

    /// <summary>Enough replies are pending: send first, then run on.</summary>
    Full,

    /// <summary>Send what is written, then close.</summary>
    Closing,

    /// <summary>Close at once.</summary>
    Abort,
}
