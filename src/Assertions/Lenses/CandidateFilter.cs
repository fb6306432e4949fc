using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Lenses;

/// <summary>Which claims count, and with which confidence: the wrappers, applied before any lens looks.</summary>
internal static class CandidateFilter
{
    /// <summary>Candidates and known claims that are none, both the latest first.</summary>
    public static (IReadOnlyList<LensClaim> Candidates, IReadOnlyList<Exclusion> Excluded) Apply(IReadOnlyList<ClaimState> claims, LensOptions options)
    {
        var now = options.AsOfMs ?? options.NowMs;
        if (options.Decay && now is null)
        {
            throw new ArgumentException("decay needs an instant to count ages to", nameof(options));
        }

        if (options.LacksModel)
        {
            throw new ArgumentException(
                "the reliability lens needs a model; run trefoil assert learn", nameof(options));
        }

        var known = Known(claims, options.AsOfMs);
        if (!options.History)
        {
            Updates.RemoveReplaced(known);
        }

        var candidates = new List<LensClaim>(known.Count);
        var excluded = new List<(ClaimState State, ExclusionReason Reason)>();
        var heard = options.Lens == LensKind.Reliability ? new SortedSet<AgentKey>() : null;
        for (var i = known.Count - 1; i >= 0; i--)
        {
            var state = known[i];
            if (i + 1 < known.Count && known[i + 1].Id == state.Id)
            {
                continue;
            }

            var assertion = state.Assertion;
            var exclusion = Excludes(state, options)
                ?? (heard?.Add(assertion.Agent) == false ? ExclusionReason.Replaced : null);
            if (exclusion is { } reason)
            {
                excluded.Add((state, reason));
                continue;
            }

            var confidence = options.Decay
                ? Decay.Of(assertion.ConfidencePpm, assertion.EffectiveClass, now!.Value - state.Ingested.PhysicalMs)
                : assertion.ConfidencePpm;
            candidates.Add(new LensClaim(state, confidence)
            {
                TrustPpm = options.CandidateTrust.In(assertion.Agent),
                Compared = NormalForm.Of(assertion.Object, options.ComparesNormalForms),
            });
        }

        if (options.Lens is LensKind.Mean or LensKind.Median
            || (options.Lens == LensKind.Reliability && ReliabilityLens.AreNumbers(candidates, options.Model!.Model)))
        {
            excluded.AddRange(candidates.Where(IsNoNumber).Select(claim => (claim.State, ExclusionReason.NotANumber)));
            excluded.Sort((a, b) => ClaimState.Compare(b.State, a.State));
            candidates.RemoveAll(IsNoNumber);
        }

        return (candidates, [.. excluded.Select(one => new Exclusion(one.State.Id, one.Reason))]);
    }

    /// <summary>Whether a claim is a candidate with full trust, so that the recency lens prefers no earlier
    /// one.</summary>
    public static bool CountsFully(ClaimState claim, LensOptions options) =>
        Excludes(claim, options) is null && options.CandidateTrust.In(claim.Assertion.Agent) == Ppm.One;

    private static bool IsNoNumber(LensClaim claim) => !Averages.IsNumber(claim.Object);

    /// <summary>What was known at the instant, in the total order. The rest leaves no trace: an answer about the past stays when claims are added.</summary>
    private static List<ClaimState> Known(IReadOnlyList<ClaimState> claims, long? asOfMs)
    {
        var known = new List<ClaimState>(claims.Count);
        foreach (var claim in claims)
        {
            if ((asOfMs is { } ms ? claim.AsOf(ms) : claim) is { } state)
            {
                known.Add(state);
            }
        }

        known.Sort(ClaimState.Compare);
        return known;
    }

    private static ExclusionReason? Excludes(ClaimState state, LensOptions options) =>
        state.IsRetracted ? ExclusionReason.Retracted
        : !(options.Lifecycle ?? LifecycleSet.NotRejected).Contains(state.Lifecycle)
            ? options.Lifecycle is null ? ExclusionReason.Rejected : ExclusionReason.Lifecycle
        : state.Assertion.EffectiveClass > (options.MinTier ?? SourceClass.Anecdotal) ? ExclusionReason.Tier
        : options.HoldsAtMs is { } at && !state.Assertion.IsValidAt(at) ? ExclusionReason.Validity
        : options.Trust.In(state.Assertion.Agent) == 0 ? ExclusionReason.Trust
        : null;
}
