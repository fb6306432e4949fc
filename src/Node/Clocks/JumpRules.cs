using Trefoil.Assertions.Cluster;
using Trefoil.Node.Lifetime;

namespace Trefoil.Node.Clocks;

/// <summary>Judges a node's wall clock by the clocks of its peers. Pure.</summary>
internal static class JumpRules
{
    /// <summary>Whether to accept a jump: there are no peers to ask, or at least half of the replies agree.</summary>
    public static bool IsConfirmed(int asked, IReadOnlyList<ClockReading> answers) =>
        asked == 0 || (answers.Count > 0 && 2 * answers.Count(answer => IsNear(answer, 0)) >= answers.Count);

    /// <summary>What a starting node adds to its wall clock: 0, unless several peers agree on another time.</summary>
    public static long CorrectionMs(IReadOnlyList<ClockReading> answers) =>
        answers.Count >= ClockComparison.FewestPeers && answers.MinBy(answer => answer.WithinMs) is var best
        && answers.All(answer => !IsNear(answer, 0) && IsNear(answer, best.AheadMs))
            ? best.AheadMs
            : 0;

    /// <summary>Whether the outstanding replies could still make <see cref="CorrectionMs"/> nonzero.</summary>
    public static bool MayCorrect(IReadOnlyList<ClockReading> answers, int awaited) =>
        answers.Count + awaited >= ClockComparison.FewestPeers && !answers.Any(answer => IsNear(answer, 0));

    private static bool IsNear(ClockReading answer, long aheadMs) =>
        Math.Abs(answer.AheadMs - aheadMs) <= SteadyClock.JumpMs + Math.Min(answer.WithinMs, SteadyClock.JumpMs);
}
