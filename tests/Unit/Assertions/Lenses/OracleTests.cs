using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Assertions.Lenses;

/// <summary>Each lens against its definition written down a second time, as plainly as possible and with decimals.</summary>
public sealed class OracleTests
{
    private static readonly decimal[] Weights = [1m, 0.8m, 0.6m, 0.5m, 0.3m, 0.1m];

    [Fact]
    public void Winners_are_those_of_the_definitions()
    {
        for (var seed = 1UL; seed <= 1000; seed++)
        {
            var random = new Prng(seed);
            var states = LensCase.Fold(LensWorld.History(random, 12));
            for (var lens = LensKind.Recency; lens <= LensKind.All; lens++)
            {
                var options = LensWorld.Options(random, lens) with { Decay = false };
                var answer = Lens.Resolve(states, options);
                var counting = lens is LensKind.Authority or LensKind.Layered
                    ? options with { Trust = AgentTrust.Full }
                    : options;
                var candidates = Candidates(states, options);

                Assert.Equal(candidates.Count, answer.Candidates);
                Assert.Equal(candidates.Count == 0 ? null : Winner(candidates, options).Id, answer.Winner?.Id);
                Assert.InRange(answer.ConflictPpm - (Entropy(candidates, counting) * Ppm.One), -0.51, 0.51);
            }
        }
    }

    private static List<ClaimState> Candidates(List<ClaimState> states, LensOptions options) =>
    [
        .. from known in states
           let state = options.AsOfMs is { } ms ? known.AsOf(ms) : known
           where state is not null && !state.IsRetracted
           where options.Lifecycle is { } set ? set.States.Contains(state.Lifecycle) : state.Lifecycle != Lifecycle.Rejected
           where options.MinTier is not { } tier || state.Assertion.EffectiveClass <= tier
           where state.Assertion.IsValidAt(options.ValidAtMs ?? options.AsOfMs ?? options.NowMs!.Value)
           where options.Trust.In(state.Assertion.Agent) > 0
           orderby state.Ingested.PhysicalMs descending, state.Ingested.Counter descending, state.Ingested.Node descending, state.Id descending
           select state,
    ];

    private static ClaimState Winner(List<ClaimState> latestFirst, LensOptions options) => options.Lens switch
    {
        LensKind.Recency or LensKind.All => Best(latestFirst, claim => options.Trust.In(claim.Assertion.Agent)),
        LensKind.Confidence => Best(latestFirst, claim => Weight(claim, options)),
        LensKind.Vote => Best(
            latestFirst, claim => claim.Votes.Sum(vote => Math.Truncate(vote.ValuePpm * Trust(vote.Agent, options)))),
        LensKind.Authority => Best(latestFirst, claim => Authority(claim, options)),
        LensKind.Consensus =>
            Best(BestValue(latestFirst, claims => Agents(claims, options)), claim => Weight(claim, options)),
        LensKind.Skeptic =>
            Best(BestValue(latestFirst, Weigher(latestFirst, options)), claim => Weight(claim, options)),
        _ => Best([.. latestFirst.GroupBy(claim => claim.Assertion.EffectiveClass).OrderBy(tier => tier.Key).First()], claim => Authority(claim, options)),
    };

    /// <summary>MaxBy keeps the first of equals, which is the latest.</summary>
    private static ClaimState Best(List<ClaimState> latestFirst, Func<ClaimState, decimal> score) => latestFirst.MaxBy(score)!;

    private static List<ClaimState> BestValue(List<ClaimState> latestFirst, Func<IEnumerable<ClaimState>, decimal> score) =>
        [.. latestFirst.GroupBy(ValueOf).MaxBy(score)!];

    private static string ValueOf(ClaimState claim) => claim.Assertion.Object is var value
        && value.Kind is ObjectKind.Number or ObjectKind.Integer ? $"number {value}" : $"{value.Kind} {value}";

    private static decimal Agents(IEnumerable<ClaimState> claims, LensOptions options) =>
        claims.SelectMany(claim => claim.Signers.Append(claim.Assertion.Agent)).Distinct()
            .Sum(agent => Trust(agent, options));

    private static decimal Trust(AgentKey agent, LensOptions options) => Ppm.ToDecimal(options.Trust.In(agent));

    private static decimal Weight(ClaimState claim, LensOptions options) =>
        Math.Round(
            claim.Assertion.ConfidencePpm * Trust(claim.Assertion.Agent, options), MidpointRounding.AwayFromZero);

    private static Func<IEnumerable<ClaimState>, decimal> Weigher(List<ClaimState> all, LensOptions options) =>
        all.Any(claim => Weight(claim, options) > 0)
            ? claims => claims.Sum(claim => Weight(claim, options))
            : claims => claims.Sum(claim => Trust(claim.Assertion.Agent, options));

    private static decimal Authority(ClaimState claim, LensOptions options) =>
        claim.Assertion.ConfidencePpm * Weights[(int)claim.Assertion.EffectiveClass] * options.Trust.In(claim.Assertion.Agent);

    private static double Entropy(List<ClaimState> claims, LensOptions options)
    {
        var weigh = Weigher(claims, options);
        var shares = claims.GroupBy(ValueOf).Select(group => (double)(weigh(group) / weigh(claims))).ToArray();
        return shares.Length < 2 ? 0 : shares.Where(share => share > 0).Sum(share => -share * Math.Log(share)) / Math.Log(shares.Length);
    }
}
