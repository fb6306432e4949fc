using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Lenses;

/// <summary>The reliability lens for numbers: the weighted mean of those that are near enough to the weighted
/// median.</summary>
/// <remarks>For facts, and where agents with most of the weight agree, only the median itself is near enough.</remarks>
internal static class ReliableNumber
{
    public static LensAnswer Of(LensAnswer answer, IReadOnlyList<LensClaim> candidates, ReliabilityModel model)
    {
        var rule = model.RuleOf(candidates[0].State.Assertion.Predicate);
        var confidence = ValueGroups.WeightOf(candidates);
        List<(LensClaim Claim, long Weight)> weighed =
            [.. candidates.Select(claim => (claim, confidence(claim) * WeightOf(model.Find(claim.Agent, out _), rule)))];

        var winner = new Averages(weighed).Median().Claim;
        var median = NumberOf(winner);
        var reach = ReachOf(weighed.FindAll(one => one.Weight > 0), median, rule);
        var near =
            weighed.ConvertAll(one => Math.Abs(NumberOf(one.Claim) - median) <= reach ? one : (one.Claim, Weight: 0));

        // Clients prefer the estimate to the winner's value, so it must not round an exact integer.
        var wouldRound =
            reach == 0 && winner.Object.Kind == ObjectKind.Integer && (Int128)median != winner.Object.AsInteger;
        return answer with
        {
            Winner = winner,
            Estimate = wouldRound ? null : new Averages(near).Mean().Value,
            Decisions = [new Decision(DecisionAbout.Claim, DecisionRule.Median, [winner.Id])],
            Weights = (reach == 0 ? weighed : near).ConvertAll(one =>
                new ClaimWeight(one.Claim, one.Weight / Ppm.One, model.Find(one.Claim.Agent, out _).AccuracyPpm)),
        };
    }

    private static long WeightOf(AgentReliability agent, NumberRule? rule) => rule is { IsFact: true }
        ? Math.Max(1, ReliabilityLens.EvidenceOf(agent.AccuracyPpm)) * Ppm.One / ValueTable.Bit
        : agent.PrecisionPpm;

    private static double ReachOf(List<(LensClaim Claim, long Weight)> weighed, double median, NumberRule? rule)
    {
        var agreeing = weighed.FindAll(one => NumberOf(one.Claim) == median);
        var isAgreed = agreeing.Count > 1 && 2 * Total(agreeing) > Total(weighed);
        var isExact = rule?.IsFact ?? isAgreed;
        return isExact ? 0 : Math.Max(rule?.Scale ?? 0, Outliers.Reach(weighed.Select(one => NumberOf(one.Claim)), median));
    }

    private static decimal Total(List<(LensClaim Claim, long Weight)> weighed) =>
        weighed.Sum(one => (decimal)one.Weight);

    private static double NumberOf(LensClaim claim) =>
        claim.Object.Kind == ObjectKind.Integer ? claim.Object.AsInteger : claim.Object.AsNumber;
}
