using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Lenses;

/// <summary>Sorts claims by the value they state.</summary>
internal static class ValueGroups
{
    /// <summary>The groups, the one with the latest claim first, as are the claims in each.</summary>
    /// <remarks>By sorting, not by hashing: the hash would have to be the same everywhere, and whoever posts could make values collide.</remarks>
    public static IReadOnlyList<ValueGroup> Of(IReadOnlyList<LensClaim> latestFirst, AgentTrust trust)
    {
        var sorted = new Candidate[latestFirst.Count];
        for (var i = 0; i < sorted.Length; i++)
        {
            sorted[i] = new(latestFirst[i], i);
        }

        sorted.AsSpan().Sort();
        var byLatest = new ValueGroup?[sorted.Length];
        for (var (begin, end) = (0, 1); begin < sorted.Length; (begin, end) = (end, end + 1))
        {
            while (end < sorted.Length && Compare(sorted[begin].Claim, sorted[end].Claim) == 0)
            {
                end++;
            }

            byLatest[sorted[begin].Place] = Group(sorted.AsSpan(begin..end), trust);
        }

        return WithShares(Array.FindAll(byLatest, group => group is not null)!);
    }

    /// <summary>False if all confidences are 0: then the number of claims is all there is to weigh.</summary>
    public static bool HaveConfidence(IReadOnlyList<ValueGroup> groups) => groups.Any(group => group.WeightPpm > 0);

    /// <summary>What each of these claims weighs: confidence × trust, or trust alone if that is 0 for all.</summary>
    public static Func<LensClaim, long> WeightOf(IReadOnlyList<LensClaim> claims) =>
        claims.Any(claim => claim.WeightPpm > 0) ? claim => claim.WeightPpm : claim => claim.TrustPpm;

    private static int Compare(LensClaim a, LensClaim b) => a.Compared.Span.SequenceCompareTo(b.Compared.Span);

    private static ValueGroup Group(ReadOnlySpan<Candidate> equal, AgentTrust trust)
    {
        var (claims, speaker, weight) = (new LensClaim[equal.Length], equal[0].Claim, 0L);
        var agents = new List<AgentKey>(claims.Length);
        for (var i = 0; i < claims.Length; i++)
        {
            var claim = claims[i] = equal[i].Claim;
            weight += claim.WeightPpm;
            speaker = claim.WeightPpm > speaker.WeightPpm ? claim : speaker;
            agents.Add(claim.Agent);
            if (claim.State.Signers.Count > 0)
            {
                agents.AddRange(claim.State.Signers);
            }
        }

        agents.Sort();
        var (distinct, trusted) = (0, 0L);
        for (var i = 0; i < agents.Count; i++)
        {
            if ((i == 0 || agents[i] != agents[i - 1]) && trust.In(agents[i]) is > 0 and var ppm)
            {
                (distinct, trusted) = (distinct + 1, trusted + ppm);
            }
        }

        return new ValueGroup(claims, distinct, weight)
        {
            Speaker = speaker,
            TrustPpm = trusted,
        };
    }

    private static ValueGroup[] WithShares(ValueGroup[] groups)
    {
        var weight = Measure.Weight(groups).Of;
        var total = groups.Sum(weight);
        for (var i = 0; i < groups.Length; i++)
        {
            groups[i] = groups[i] with { SharePpm = (uint)(((2 * Ppm.One * weight(groups[i])) + total) / (2 * total)) };
        }

        return groups;
    }

    /// <summary>Sorts by value, and the latest first among equals.</summary>
    private readonly record struct Candidate(LensClaim Claim, int Place) : IComparable<Candidate>
    {
        public int CompareTo(Candidate other) =>
            Compare(Claim, other.Claim) is var byValue and not 0 ? byValue : Place.CompareTo(other.Place);
    }
}
