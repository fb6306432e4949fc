using System.Globalization;

namespace Trefoil.Assertions.Cluster;

/// <summary>What a peer's clock showed, as this node saw it.</summary>
/// <param name="AheadMs">How far it is ahead of this node's clock; negative: behind.</param>
/// <param name="WithinMs">How far wrong that may be: half of the time that question and answer took.</param>
internal readonly record struct ClockReading(long AheadMs, long WithinMs)
{
    /// <summary>From an answer that carries the peer's time.</summary>
    /// <param name="sentMs">This node's clock when it asked.</param>
    /// <param name="peerMs">The peer's when it answered.</param>
    /// <param name="receivedMs">This node's when the answer came.</param>
    public static ClockReading Of(long sentMs, long peerMs, long receivedMs) => new(peerMs - ((sentMs + receivedMs) / 2), Math.Max(0, receivedMs - sentMs) / 2);
}

/// <summary>Tells whether this node's clock is the one that is wrong.</summary>
/// <remarks>Claims are ordered by clocks, so a node whose clock is off would make its claims win or lose wrongly: it accepts nothing.</remarks>
internal static class ClockComparison
{
    /// <summary>Most that a clock may differ from the median of its peers, in ms. Less than the 500 by which a reading may push another clock.</summary>
    public const long MaxOffsetMs = 400;

    /// <summary>With fewer peers nobody can tell whose clock is wrong.</summary>
    public const int FewestPeers = 2;

    /// <summary>Why this node's clock cannot be trusted; null if nothing speaks against it.</summary>
    public static string? ProblemOf(IReadOnlyCollection<ClockReading> peers)
    {
        if (peers.Count < FewestPeers)
        {
            return null;
        }

        // Of an even number the one nearer to this clock: a doubt is no proof.
        var sorted = peers.OrderBy(peer => peer.AheadMs).ToList();
        var (low, high) = (sorted[(sorted.Count - 1) / 2], sorted[sorted.Count / 2]);
        var median = Math.Abs(low.AheadMs) <= Math.Abs(high.AheadMs) ? low : high;
        return Agrees(median) ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"this node's clock is {Math.Abs(median.AheadMs)} ms {(median.AheadMs > 0 ? "behind" : "ahead of")} the others', at most {MaxOffsetMs} are allowed: set it");
    }

    internal static bool Agrees(ClockReading peer) => Math.Abs(peer.AheadMs) - peer.WithinMs <= MaxOffsetMs;
}
