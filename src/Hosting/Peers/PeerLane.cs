namespace Trefoil.Hosting.Peers;

/// <summary>Each lane has its own connection and reader, so that its frames never wait behind another's.</summary>
internal enum PeerLane
{
    /// <summary>Heartbeats, votes and leases.</summary>
    Control,

    /// <summary>Replicated data and snapshots.</summary>
    Bulk,

    /// <summary>Requests that clients wait for. They are not repeated at once, so no pause follows a failure.</summary>
    Polls,
}
