using System.Runtime.InteropServices;

namespace Trefoil.Assertions.Reliability;

/// <summary>What it means for a predicate when agents state the same number.</summary>
/// <remarks>Agents copy a fact, such as a population, exactly or get it wrong. Ratings agree by chance, because they use
/// few numbers. Measurements rarely agree, and have no rule.</remarks>
/// <param name="Predicate">The predicate's fingerprint.</param>
/// <param name="Scale">0 for facts. For ratings, the width of their scale: no number that near the median is an
/// outlier.</param>
internal readonly record struct NumberRule(ulong Predicate, double Scale)
{
    /// <summary>Fewer questions tell nothing about chance.</summary>
    private const int MinQuestions = 10;

    /// <summary>The share of pairs of facts that agree, beyond those that would by chance.</summary>
    private const double MinFactAgreement = 0.15;

    /// <summary>Few exact agents among many careless ones also make a fact, if they agree this much more often than
    /// by chance.</summary>
    private const double MinFactOdds = 10;

    /// <summary>The share of pairs of ratings that agree by chance.</summary>
    private const double MinRatingChance = 0.05;

    public bool IsFact => Scale == 0;

    /// <summary>The rule for the numeric questions of one predicate; null for measurements.</summary>
    public static NumberRule? Learn(ReadOnlySpan<Observation> rows, List<Range> questions)
    {
        if (questions.Count < MinQuestions)
        {
            return null;
        }

        var (numbers, counts) = (new List<double[]>(questions.Count), new Dictionary<double, int>());
        foreach (var question in questions)
        {
            numbers.Add(Outliers.SortedNumbers(rows[question]));
            Array.ForEach(numbers[^1], number => CollectionsMarshal.GetValueRefOrAddDefault(counts, number, out _)++);
        }

        // The commonest number is often a default, such as 0, on which even raters agree.
        var predicate = rows[questions[0]][0].Predicate;
        var (equalPairs, within, across) = Agreement(numbers, counts, except: counts.MaxBy(count => count.Value).Key);
        var hasExactFew = 2 * equalPairs >= questions.Count && within >= MinFactOdds * across;
        if (hasExactFew || within - across >= MinFactAgreement)
        {
            return new(predicate, Scale: 0);
        }

        double[] medians = [.. numbers.Select(question => question[question.Length / 2]).Order()];
        var tail = medians.Length / 100;
        var scale = medians[^(tail + 1)] - medians[tail];
        var isRating = Agreement(numbers, counts, except: double.NaN).Across >= MinRatingChance;
        return isRating && scale is > 0 and <= double.MaxValue ? new(predicate, scale) : null;
    }

    /// <summary>The equal pairs of numbers within questions, their share, and the share across questions. Shares
    /// may be NaN.</summary>
    private static (double EqualPairs, double Within, double Across) Agreement(
        List<double[]> questions, Dictionary<double, int> counts, double except)
    {
        var (pairs, equal, total) = (0.0, 0.0, 0);
        foreach (var sorted in questions)
        {
            for (int i = 0, seen = 0, run = 0; i < sorted.Length; i++)
            {
                run = i > 0 && sorted[i] == sorted[i - 1] ? run + 1 : 0;
                if (sorted[i] != except)
                {
                    (pairs, equal) = (pairs + seen, equal + run);
                    (seen, total) = (seen + 1, total + 1);
                }
            }
        }

        var equalAnywhere = counts.Where(count => count.Key != except).Sum(count => Pairs(count.Value));
        return (equal, equal / pairs, (equalAnywhere - equal) / (Pairs(total) - pairs));
    }

    private static double Pairs(int count) => count * (count - 1.0) / 2;
}
