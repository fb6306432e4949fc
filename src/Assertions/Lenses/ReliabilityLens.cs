using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Lenses;

/// <summary>The reliability lens: the most probable value, given how reliable a model has found each agent.</summary>
/// <remarks>
/// A value's score is its log prior plus each claim's log-likelihood, scaled by the claim's confidence and trust. A
/// likelihood is taken relative to that of a plain mistake, so a claim touches only its value and the table's.
/// </remarks>
internal static class ReliabilityLens
{
    /// <summary>A score of one bit.</summary>
    private const long Bit = (long)ValueTable.Bit * Ppm.One;

    /// <summary>
    /// True if claims are averaged: most state numbers, and their predicate has no small set of values.
    /// </summary>
    public static bool AreNumbers(IReadOnlyList<LensClaim> claims, ReliabilityModel model) =>
        2 * claims.Count(claim => Averages.IsNumber(claim.Object)) > claims.Count
        && model.TableOf(claims[0].State.Assertion.Predicate) is null;

    public static LensAnswer Of(
        LensAnswer answer, IReadOnlyList<LensClaim> candidates, IReadOnlyList<ValueGroup> groups)
    {
        var model = answer.Options.Model!.Model;
        return AreNumbers(candidates, model)
            ? ReliableNumber.Of(answer, candidates, model)
            : OfValues(answer, candidates, groups, model);
    }

    /// <summary>The evidence of a claim in an open set of values, in units of 1 /
    /// <see cref="ValueTable.Bit"/>.</summary>
    public static long EvidenceOf(uint accuracyPpm) =>
        Log(accuracyPpm) - Log(Ppm.One - accuracyPpm) + Log(ReliabilityModel.WrongValues);

    /// <summary>A value's index in a table; negative if it has none of the value's spellings.</summary>
    /// <remarks>Stored models may have a whole number under the type in which it was stated.</remarks>
    private static int PlaceOf(ValueGroup group, ValueTable table, ReliabilityModel model) => group.Claims
        .Select(claim => NormalForm.Of(claim.Object, model.Normalizes))
        .Concat(group.Claims.Select(claim => claim.Object.Canonical))
        .Select(spelling => Array.BinarySearch(table.Values, ValueTable.Fingerprint(spelling.Span)))
        .FirstOrDefault(place => place >= 0, -1);

    private static LensAnswer OfValues(
        LensAnswer answer,
        IReadOnlyList<LensClaim> candidates,
        IReadOnlyList<ValueGroup> groups,
        ReliabilityModel model)
    {
        var table = model.TableOf(candidates[0].State.Assertion.Predicate);
        var known = table?.Values.Length ?? 0;
        var wrongValues = table is null ? ReliabilityModel.WrongValues : known - 1;

        // The table's values come first, then the other stated ones, then those of an open set that nobody stated.
        List<long> scores = [.. (table?.Priors ?? []).Select(cost => (Log(known) - cost) * Ppm.One)];
        var places = new int[groups.Count];
        var weight = ValueGroups.WeightOf(candidates);
        var weights = new List<ClaimWeight>(candidates.Count);
        foreach (var (i, group) in groups.Index())
        {
            var place = table is null ? -1 : PlaceOf(group, table, model);
            if (place < 0)
            {
                place = scores.Count;
                scores.Add(0);
            }

            places[i] = place;
            foreach (var claim in group.Claims)
            {
                var accuracy = model.Find(claim.Agent, out var agent).AccuracyPpm;
                var costs = place < known ? table!.CostsOf(agent, place) : [];
                var evidence = Add(scores, place, weight(claim), costs, accuracy, wrongValues);
                weights.Add(new ClaimWeight(claim, evidence / ValueTable.Bit, accuracy));
            }
        }

        scores.AddRange(Enumerable.Repeat(0L, Math.Max(0, wrongValues + 1 - scores.Count)));
        var posteriors = Posteriors(scores);
        ValueGroup[] scored = [.. groups.Select((group, i) =>
            group with { Score = scores[places[i]], PosteriorPpm = posteriors[places[i]] })];
        var decided = Lens.BestValue(answer, scored, Measure.Posterior);
        var shown =
            decided.Groups.Take(scored.Length > 1 ? 2 : 0).Select(group => Ppm.ToDecimal(group.PosteriorPpm!.Value));
        var value = decided.Decisions[0] with { Scores = [.. shown] };
        return decided with { Decisions = [value, decided.Decisions[1]], Weights = weights };
    }

    /// <summary>
    /// Adds a claim to the scores. Returns how far it raises its value above the average other value.
    /// </summary>
    private static long Add(
        List<long> scores, int place, long weight, ReadOnlySpan<ushort> costs, uint accuracy, int wrongValues)
    {
        var mistake = Log(Ppm.One - accuracy) - Log(wrongValues);
        if (costs.IsEmpty)
        {
            var odds = weight * (Log(accuracy) - mistake);
            scores[place] += odds;
            return odds;
        }

        var (offset, others) = (Log(Ppm.One) - mistake, 0L);
        for (var truth = 0; truth < costs.Length; truth++)
        {
            scores[truth] += weight * (offset - costs[truth]);
            others += costs[truth] - costs[place];
        }

        return weight * others / wrongValues;
    }

    private static uint[] Posteriors(List<long> scores)
    {
        var best = scores.Max();
        UInt128[] powers = [.. scores.Select(score => (UInt128)FixedPoint.HalfPower((ulong)(best - score), Bit))];
        var total = powers.Aggregate((sum, power) => sum + power);
        return [.. powers.Select(power => (uint)(((2 * Ppm.One * power) + total) / (2 * total)))];
    }

    /// <summary>log2, in units of 1 / <see cref="ValueTable.Bit"/>, rounded.</summary>
    private static long Log(long value) =>
        (long)(((FixedPoint.Log2((ulong)value) * ValueTable.Bit) + (1UL << (FixedPoint.LogBits - 1)))
            >> FixedPoint.LogBits);
}
