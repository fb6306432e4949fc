using System.Runtime.InteropServices;

namespace Trefoil.Assertions.Reliability;

/// <summary>Sorts questions by how they are fitted: with a table of values, as numbers, or as an open set.</summary>
/// <remarks>A question that only one agent answered shows no agreement, and is in none of the lists.</remarks>
internal sealed class Questions
{
    /// <summary>
    /// A table needs this many questions per value, or its values may just be those of a few subjects.
    /// </summary>
    private const int QuestionsPerValue = 4;

    /// <summary>A table's values make up at least this share of its predicate's claims.</summary>
    private const double Coverage = 0.95;

    /// <param name="rows">Sorted by question. Within an open question they are sorted by value afterwards.</param>
    /// <param name="agents">The number of agents in the model.</param>
    public Questions(Span<Observation> rows, int agents)
    {
        var predicates = Runs(rows, .., (a, b) => a.Predicate == b.Predicate);
        foreach (var predicate in predicates.OrderByDescending(run => run.End.Value - run.Start.Value))
        {
            var questions = Runs(rows, predicate, (a, b) => a.Subject == b.Subject);
            Count += questions.Count;
            questions.RemoveAll(question => question.End.Value - question.Start.Value < 2);
            if (Tables.Count < ReliabilityModel.MaxTables
                && CommonValues(rows[predicate], questions.Count) is { } values)
            {
                Tables.Add(new TableFit(rows, predicate, questions, values));
                continue;
            }

            Add(rows, questions, Rules.Count < ReliabilityModel.MaxTables);
        }

        var room = ReliabilityModel.MaxMatrixBytes;
        var wanted = Tables.SelectMany(table => table.ClaimsByAgent.Select(pair => (table, pair.Key, pair.Value)));
        foreach (var (table, agent, _) in wanted.Where(one => one.Key < agents).OrderByDescending(one => one.Value))
        {
            if ((room -= ValueTable.MatrixBytes(table.Size)) >= 0)
            {
                table.GiveMatrix(agent);
            }
        }
    }

    public int Count { get; }

    public List<TableFit> Tables { get; } = [];

    public List<NumberRule> Rules { get; } = [];

    public List<Range> OfNumbers { get; } = [];

    public List<Range> Open { get; } = [];

    private static bool AreMostlyNumbers(ReadOnlySpan<Observation> claims)
    {
        var numbers = 0;
        foreach (ref readonly var claim in claims)
        {
            numbers += double.IsNaN(claim.Number) ? 0 : 1;
        }

        return 2 * numbers > claims.Length;
    }

    /// <summary>Adds the questions of a predicate without a table.</summary>
    private void Add(Span<Observation> rows, List<Range> questions, bool learnsRule)
    {
        List<Range> numeric = [];
        foreach (var question in questions)
        {
            if (AreMostlyNumbers(rows[question]))
            {
                numeric.Add(question);
                continue;
            }

            AddOpen(rows[question], question);
        }

        var rule = learnsRule ? NumberRule.Learn(rows, numeric) : null;
        Rules.AddRange(rule is { } learned ? [learned] : []);
        foreach (var question in numeric)
        {
            if (rule is { IsFact: true })
            {
                AddFact(rows[question], question);
                continue;
            }

            Outliers.Clamp(rows[question], rule?.Scale ?? 0);
            OfNumbers.Add(question);
        }
    }

    /// <summary>A fact is right or wrong, as a text is. The type of its number does not matter.</summary>
    private void AddFact(Span<Observation> claims, Range question)
    {
        foreach (ref var claim in claims)
        {
            claim.Value = double.IsNaN(claim.Number) ? claim.Value : BitConverter.DoubleToUInt64Bits(claim.Number);
        }

        AddOpen(claims, question);
    }

    private void AddOpen(Span<Observation> claims, Range question)
    {
        claims.Sort((a, b) => (a.Value, a.Agent).CompareTo((b.Value, b.Agent)));
        Open.Add(question);
    }

    /// <summary>The values of a predicate's table, ascending; null if it has no small set of values.</summary>
    private static ulong[]? CommonValues(ReadOnlySpan<Observation> claims, int questions)
    {
        var most = Math.Min(ValueTable.MaxValues, questions / QuestionsPerValue);
        if (most < 2)
        {
            return null;
        }

        var counts = new Dictionary<ulong, int>();
        foreach (ref readonly var claim in claims)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(counts, claim.Value, out _)++;
        }

        // A value stated once is a stray, not a class.
        var common =
            counts.Where(value => value.Value > 1).OrderByDescending(value => value.Value).Take(most).ToArray();
        return common.Length >= 2 && common.Sum(value => value.Value) >= Coverage * claims.Length
            ? [.. common.Select(value => value.Key).Order()]
            : null;
    }

    private static List<Range> Runs(
        ReadOnlySpan<Observation> rows, Range within, Func<Observation, Observation, bool> same)
    {
        var runs = new List<Range>();
        var (start, length) = within.GetOffsetAndLength(rows.Length);
        for (int next = start + 1, end = start + length; next <= end; next++)
        {
            if (next == end || !same(rows[start], rows[next]))
            {
                runs.Add(start..next);
                start = next;
            }
        }

        return runs;
    }
}
