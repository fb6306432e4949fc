using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>Makes a socket that is not connected yet; null if the process has no descriptor to spare.</summary>
internal delegate IRelaySocket? RelayDialer(HostPort address);

/// <summary>A relay's connection to another node, over TCP or in the simulator. Any thread may dispose it.</summary>
internal interface IRelaySocket : IDisposable
{
    /// <summary>The other machine has accepted the connection. Any thread.</summary>
    bool WasConnected { get; }

    /// <summary>Why <see cref="AskAsync"/> returned null.</summary>
    string Failure { get; }

    /// <summary>Connects and sends a preamble. Returns the reply, or null if there is none.</summary>
    Task<RespReply?> AskAsync(HostPort address, byte[] preamble);

    /// <summary>Ends an <see cref="AskAsync"/> that still waits.</summary>
    void Abandon();

    /// <summary>Returns 0 at the end of the stream. A failure throws what a socket throws.</summary>
    ValueTask<int> ReadAsync(Memory<byte> buffer);

    /// <summary>Returns the number of bytes written. A failure throws what a socket throws.</summary>
    ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Half-closes the connection.</summary>
    void ShutdownSend();
}
