using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Lenses;

/// <summary>A claim as a lens counts it.</summary>
/// <param name="State">What its records come to, at the instant asked for.</param>
/// <param name="ConfidencePpm">The stated confidence, decayed if that was asked for.</param>
internal sealed record LensClaim(ClaimState State, uint ConfidencePpm)
{
    public AssertionId Id => State.Id;

    public SourceClass Tier { get; } = State.Assertion.EffectiveClass;

    public ClaimObject Object => State.Assertion.Object;

    internal AgentKey Agent => State.Assertion.Agent;

    /// <summary>Claims state the same value if these bytes are equal.</summary>
    internal ReadOnlyMemory<byte> Compared { get; init; } = State.Assertion.Object.Canonical;

    /// <summary>The <see cref="LensOptions.CandidateTrust"/> in the claim's agent.</summary>
    internal uint TrustPpm { get; init; } = Ppm.One;

    /// <summary>Confidence × trust, rounded half up.</summary>
    internal long WeightPpm => (((long)ConfidencePpm * TrustPpm) + (Ppm.One / 2)) / Ppm.One;
}
