namespace Trefoil.Hosting.Peers;

/// <summary>What the transport has done since it was started.</summary>
internal sealed class PeerCounters
{
    internal long SentFrames, ReceivedFrames, DroppedFrames, BadFrames, RefusedConnections;

    /// <summary>Frames handed to the kernel.</summary>
    public long Sent => Interlocked.Read(ref SentFrames);

    /// <summary>Frames read and understood.</summary>
    public long Received => Interlocked.Read(ref ReceivedFrames);

    /// <summary>Frames given up because a peer was away or too slow.</summary>
    public long Dropped => Interlocked.Read(ref DroppedFrames);

    /// <summary>Frames that were malformed, badly sealed, or of another cluster's name; their connections were closed.</summary>
    public long Bad => Interlocked.Read(ref BadFrames);

    /// <summary>Connections closed at once because too many were open.</summary>
    public long Refused => Interlocked.Read(ref RefusedConnections);
}
