using System.Net;
using Trefoil.Security;

namespace Trefoil.Hosting.Gossip;

/// <summary>The limits of one SWIM driver, and its secret.</summary>
internal sealed record SwimDriverConfig
{
    /// <summary>The cluster's secret; empty for none. All members must have the same.</summary>
    public string Secret { get; init; } = "";

    /// <summary>Packets waiting for the core; further ones are dropped and counted, which SWIM takes for loss.</summary>
    public int InboxPackets { get; init => field = Positive(value); } = 4096;

    /// <summary>Commands waiting for the core; at the limit <see cref="SwimDriver.Post"/> says false.</summary>
    public int InboxCommands { get; init => field = Positive(value); } = 65536;

    /// <summary>Streams served at once; further connections wait in the listener's backlog.</summary>
    public int MaxServedStreams { get; init => field = Positive(value); } = 16;

    /// <summary>Told the name of each newer protocol version that a packet carries, once per version.</summary>
    internal Action<string, EndPoint?>? Unreadable { get; init; }

    /// <summary>If set, it replaces <see cref="Secret"/>.</summary>
    internal PeerSecurity? Security { get; init; }

    private static int Positive(int value)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(value);
        return value;
    }
}
