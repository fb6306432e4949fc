using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>Which part of an answer is wanted.</summary>
/// <param name="After">Where the page before ended; null to begin.</param>
/// <param name="Limit">How many items at most.</param>
/// <param name="Ended">Nobody waits for it any more: the question throws.</param>
public sealed record PageRequest(ClaimKey? After, int Limit, CancellationToken Ended = default)
{
    /// <summary>How much is looked at.</summary>
    public EngineLimits Limits { get; init; } = EngineLimits.Default;

    /// <summary>What the reliability lens resolves with.</summary>
    internal ModelCatalog Models { get; init; } = ModelCatalog.Empty;
}
