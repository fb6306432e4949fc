using Trefoil.Wire.Peer;

namespace Trefoil.Hosting.Peers;

/// <summary>Takes the authenticated frames of one connection, on that connection's thread.</summary>
internal interface IFrameReader
{
    /// <summary>False closes the connection. The payload is valid until <see cref="EndRead"/> has returned.</summary>
    bool Take(PeerEnvelope envelope, ReadOnlyMemory<byte> payload);

    /// <summary>All frames of one read have been taken.</summary>
    void EndRead()
    {
    }
}
