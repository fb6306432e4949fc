using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Lenses;

/// <summary>What a lens compares by: whole numbers, of which the greatest wins and of equals the latest claim.</summary>
/// <typeparam name="T">Claims or values.</typeparam>
/// <param name="Rule">What is said to have decided when the numbers differ.</param>
/// <param name="Unit">The number that is 1.0; 0 for a measure whose numbers are not shown.</param>
/// <param name="Of">The number.</param>
/// <param name="Latest">The claim whose place in the total order breaks ties.</param>
/// <param name="Shown">The claim that is named for the item when the numbers decide.</param>
internal sealed record Measure<T>(DecisionRule Rule, long Unit, Func<T, long> Of, Func<T, LensClaim> Latest, Func<T, LensClaim> Shown)
{
    /// <summary>The best of items that stand the latest first, never none, and how it was found.</summary>
    public T Best(IReadOnlyList<T> items, DecisionAbout about, out Decision decision)
    {
        var (best, second) = (items[0], default(T));
        var (bestScore, secondScore) = (Of(best), long.MinValue);
        for (var i = 1; i < items.Count; i++)
        {
            var score = Of(items[i]);
            if (score > bestScore)
            {
                (second, secondScore) = (best, bestScore);
                (best, bestScore) = (items[i], score);
            }
            else if (score > secondScore)
            {
                (second, secondScore) = (items[i], score);
            }
        }

        decision = items.Count == 1
            ? new Decision(about, DecisionRule.Only, [Shown(best).Id])
            : Between(about, best, bestScore, second!, secondScore);
        return best;
    }

    /// <summary>The items from the best on.</summary>
    public IReadOnlyList<T> Ordered(IReadOnlyList<T> items) => [.. items.OrderByDescending(Of)]; // stable: of equals the latest stays first

    private Decision Between(DecisionAbout about, T best, long bestScore, T second, long secondScore)
    {
        var named = bestScore != secondScore ? Shown : Latest;
        var (winner, other) = (named(best), named(second));
        return new Decision(about, bestScore != secondScore ? Rule : TotalOrder.RuleBetween(winner.State, other.State), [winner.Id, other.Id])
        {
            Scores = Unit == 0 ? [] : [(decimal)bestScore / Unit, (decimal)secondScore / Unit],
        };
    }
}

/// <summary>The measures there are.</summary>
internal static class Measure
{
    private const int Tenths = 10;

    /// <summary>Without trust in the query all claims are equal, and the order alone decides.</summary>
    public static readonly Measure<LensClaim> Trust = OfClaims(DecisionRule.Trust, 0, claim => claim.TrustPpm);

    public static readonly Measure<LensClaim> Confidence =
        OfClaims(DecisionRule.Confidence, Ppm.One, claim => claim.WeightPpm);

    public static readonly Measure<ValueGroup> Agents = OfValues(DecisionRule.Agents, Ppm.One, group => group.TrustPpm);

    public static readonly Measure<ValueGroup> Posterior = OfValues(DecisionRule.Posterior, 0, group => group.Score);

    private static readonly Measure<ValueGroup> WeightedConfidence =
        OfValues(DecisionRule.Weight, Ppm.One, group => group.WeightPpm);

    /// <summary>The product is exact: at most 10^13.</summary>
    public static Measure<LensClaim> Authority(AgentTrust trust) => OfClaims(
        DecisionRule.Authority,
        (long)Ppm.One * Ppm.One * Tenths,
        claim => (long)claim.ConfidencePpm * trust.In(claim.Agent) * Tiers.WeightOf(claim.Tier));

    /// <summary>Each vote is weighted by the trust in its voter.</summary>
    public static Measure<LensClaim> Votes(AgentTrust trust) => OfClaims(
        DecisionRule.Votes,
        Ppm.One,
        claim => trust.Count == 0
            ? claim.State.VoteSumPpm
            : claim.State.Votes.Sum(vote => (long)vote.ValuePpm * trust.In(vote.Agent) / Ppm.One));

    /// <summary>Confidence × trust behind a value, or trust alone if nobody has any confidence.</summary>
    /// <remarks>Full trust is counted in claims: in millionths, the conflict could round differently.</remarks>
    public static Measure<ValueGroup> Weight(IReadOnlyList<ValueGroup> groups) =>
        ValueGroups.HaveConfidence(groups)
            ? WeightedConfidence
            : groups.All(group => group.Claims.All(claim => claim.TrustPpm == Ppm.One))
                ? OfValues(DecisionRule.Weight, 1, group => group.Claims.Count)
                : OfValues(DecisionRule.Weight, Ppm.One, group => group.Claims.Sum(claim => (long)claim.TrustPpm));

    private static Measure<LensClaim> OfClaims(DecisionRule rule, long unit, Func<LensClaim, long> of) => new(rule, unit, of, claim => claim, claim => claim);

    private static Measure<ValueGroup> OfValues(DecisionRule rule, long unit, Func<ValueGroup, long> of) =>
        new(rule, unit, of, group => group.Claims[0], group => group.Speaker);
}
