using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Relay;

/// <summary>What becomes of a client whose commands ran on this node, and no longer may.</summary>
internal enum DepartureKind
{
    Close,

    /// <summary>This node takes the client to the next primary.</summary>
    Move,

    /// <summary>A final checkpoint tells the client's relay to do that.</summary>
    HandBack,
}

/// <summary>The facts that decide a <see cref="DepartureKind"/>.</summary>
/// <param name="Route">How the client came here.</param>
/// <param name="MayKeep">The cluster keeps connections, and another primary could rebuild the session.</param>
/// <param name="WasHandedOver">The shard's last election was planned.</param>
/// <param name="HasCheckpoints">The client's relay has asked for checkpoints.</param>
internal readonly record struct Departure(RouteState Route, bool MayKeep, bool WasHandedOver, bool HasCheckpoints)
{
    public DepartureKind Kind => Route switch
    {
        _ when !MayKeep => DepartureKind.Close,
        RouteState.Direct => DepartureKind.Move,
        RouteState.Incoming when HasCheckpoints => DepartureKind.HandBack,

        // After a crash, StackExchange.Redis learns of a promotion soonest when it has to reconnect.
        RouteState.Replica when WasHandedOver => DepartureKind.Move,
        _ => DepartureKind.Close,
    };
}
