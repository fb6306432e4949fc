namespace Trefoil.Assertions.Cluster;

/// <summary>How far a node relies on its time.</summary>
internal enum ClockTrust
{
    /// <summary>It has nobody to ask, so it goes by its own clock.</summary>
    Assumed,

    /// <summary>It has started in a cluster, and does nothing irreversible until a peer confirms its time.</summary>
    Doubted,

    Confirmed,
}

/// <summary>A peer's wall clock, and its confirmed time, if any. Both are relative to our wall clock.</summary>
internal readonly record struct PeerTime(ClockReading Wall, long? ConfirmedAheadMs = null);

/// <summary>Judges a node's wall clock by the clocks of its peers. Pure.</summary>
internal static class JumpRules
{
    /// <summary>Clocks that differ by no more agree.</summary>
    public const long JumpMs = 1000;

    /// <summary>Two nodes that cannot tell whose clock is wrong still serve if they differ by no more.</summary>
    private const long TolerableMs = 10_000;

    /// <summary>What to add to the wall clock to get a confirmed time; null if the answers show nothing new.</summary>
    /// <param name="answers">Of the peers that replied.</param>
    /// <param name="trust">In the time that the node goes by.</param>
    /// <param name="currentMs">What it adds to the wall clock now.</param>
    public static long? CorrectionMs(IReadOnlyList<PeerTime> answers, ClockTrust trust, long currentMs)
    {
        if (answers.Count == 0)
        {
            return null;
        }

        if (2 * answers.Count(Agrees) >= answers.Count)
        {
            return 0;
        }

        if (answers.Count > 1)
        {
            return Toward(Median(answers), currentMs);
        }

        return (trust, answers[0]) switch
        {
            (ClockTrust.Confirmed, _) => null,
            (_, { ConfirmedAheadMs: { } confirmed } peer) => Toward(peer.Wall with { AheadMs = confirmed }, currentMs),
            (ClockTrust.Doubted, var peer) when Math.Abs(peer.Wall.AheadMs - currentMs) <= TolerableMs => currentMs,
            _ => null,
        };
    }

    public static bool Agrees(PeerTime peer) =>
        Math.Abs(peer.Wall.AheadMs) <= JumpMs + Math.Min(peer.Wall.WithinMs, JumpMs);

    /// <summary>Of three or more clocks, ours included. One that is wrong cannot move it beyond the others.</summary>
    private static ClockReading Median(IReadOnlyList<PeerTime> answers)
    {
        var sorted = answers.Select(peer => peer.Wall).Append(default).OrderBy(clock => clock.AheadMs).ToList();
        return sorted[((sorted.Count - 1) / 2)..((sorted.Count / 2) + 1)].MinBy(clock => Math.Abs(clock.AheadMs));
    }

    /// <summary>The margin is wider than that of <see cref="Agrees"/>, so that the time does not oscillate.</summary>
    private static long Toward(ClockReading right, long currentMs) =>
        Math.Abs(right.AheadMs - currentMs) > (2 * JumpMs) + right.WithinMs ? right.AheadMs : currentMs;
}
