using System.Runtime.InteropServices;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Learning;

/// <summary>Collects claims, and learns from their agreement how reliable each agent is. Not thread-safe.</summary>
/// <remarks>A question is a subject and a predicate. Each agent's latest claim on a question counts, unless it is
/// retracted or rejected. The model does not depend on the order in which claims are added.</remarks>
internal sealed class ReliabilityFit
{
    /// <summary>Bounds the memory of a fit, which keeps 48 bytes per claim.</summary>
    public const int MaxClaims = 1 << 23;

    private readonly List<Observation> _rows = [];

    // Sorted, not hashed: clients choose the keys and could make them collide.
    private readonly SortedDictionary<AgentKey, int> _agents = [];

    public int Count => _rows.Count;

    /// <inheritdoc cref="ReliabilityModel.Normalizes"/>
    public bool Normalizes { get; init; }

    public static ReliabilityModel Of(IEnumerable<ClaimState> claims)
    {
        var fit = new ReliabilityFit();
        return claims.All(fit.Add)
            ? fit.Fit(CancellationToken.None)
            : throw new ArgumentException($"a fit takes at most {MaxClaims} claims", nameof(claims));
    }

    /// <summary>Adds a claim; adding it twice is harmless. False, and not added, beyond
    /// <see cref="MaxClaims"/>.</summary>
    public bool Add(ClaimState claim)
    {
        if (claim.IsRetracted || claim.Lifecycle == Lifecycle.Rejected)
        {
            return true;
        }

        if (_rows.Count == MaxClaims)
        {
            return false;
        }

        var assertion = claim.Assertion;
        if (!_agents.TryGetValue(assertion.Agent, out var agent))
        {
            _agents.Add(assertion.Agent, agent = _agents.Count);
        }

        var value = NormalForm.Of(assertion.Object, Normalizes);
        _rows.Add(new Observation
        {
            Predicate = ValueTable.Fingerprint(assertion.Predicate.Span),
            Subject = ValueTable.Fingerprint(assertion.Subject.Span),
            Value = ValueTable.Fingerprint(value.Span),
            Number = assertion.Object.Kind switch
            {
                ObjectKind.Number => assertion.Object.AsNumber,
                ObjectKind.Integer => assertion.Object.AsInteger,
                _ => double.NaN,
            },
            Time = (claim.Ingested.PhysicalMs << 16) | Math.Min((long)claim.Ingested.Counter, ushort.MaxValue),
            Agent = agent,
            Weight = (float)assertion.ConfidencePpm / Ppm.One,
        });
        return true;
    }

    /// <summary>Fits a model to the claims, and leaves this instance empty.</summary>
    public ReliabilityModel Fit(CancellationToken cancel)
    {
        try
        {
            var rows = LatestOfEachAgent();
            cancel.ThrowIfCancellationRequested();
            var agents = KeepBusiestAgents(rows);
            var questions = new Questions(rows, agents.Length);
            var numbers = new NumberFit(agents.Length);
            numbers.Run(rows, questions.OfNumbers, cancel);
            var labels = new LabelFit(questions, numbers.Hits);
            labels.Run(rows, cancel);
            return new ReliabilityModel(
                rows.Length,
                questions.Count,
                AccuracyPpm(labels.Accuracy[^1]),
                [.. agents.Select((agent, i) => new AgentReliability(
                    agent.Key, agent.Claims, AccuracyPpm(labels.Accuracy[i]), (uint)(numbers.Precision[i] * Ppm.One)))],
                [.. questions.Tables.Select(table => table.ToTable()).OrderBy(table => table.Predicate)])
            {
                Normalizes = Normalizes,
                Rules = questions.Rules,
            };
        }
        finally
        {
            _rows.Clear();
            _agents.Clear();
        }
    }

    private static uint AccuracyPpm(double accuracy) =>
        (uint)Math.Clamp(Math.Round(accuracy * Ppm.One), 1, Ppm.One - 1);

    /// <summary>Sorts by question, numbers the agents in the order of their keys, and drops what does not
    /// count.</summary>
    private Span<Observation> LatestOfEachAgent()
    {
        var rank = new int[_agents.Count];
        foreach (var (place, agent) in _agents.Values.Index())
        {
            rank[agent] = place;
        }

        var rows = CollectionsMarshal.AsSpan(_rows);
        foreach (ref var row in rows)
        {
            row.Agent = rank[row.Agent];
        }

        rows.Sort();
        var (kept, previous) = (0, new Observation { Agent = -1 });
        foreach (var row in rows)
        {
            if (row.Weight > 0 && (row.Agent != previous.Agent || !row.SharesQuestion(previous)))
            {
                rows[kept++] = row;
            }

            previous = row;
        }

        return rows[..kept];
    }

    /// <summary>The agents of the model. Rows get their indexes; all other agents share the index after the
    /// last.</summary>
    private (AgentKey Key, int Claims)[] KeepBusiestAgents(Span<Observation> rows)
    {
        var claims = new int[_agents.Count];
        foreach (ref var row in rows)
        {
            claims[row.Agent]++;
        }

        int[] kept = [.. Enumerable.Range(0, claims.Length).Where(agent => claims[agent] > 0)
            .OrderByDescending(agent => claims[agent]).Take(ReliabilityModel.MaxAgents).Order()];
        foreach (ref var row in rows)
        {
            row.Agent = Array.BinarySearch(kept, row.Agent) is >= 0 and var at ? at : kept.Length;
        }

        AgentKey[] keys = [.. _agents.Keys];
        return [.. kept.Select(agent => (keys[agent], claims[agent]))];
    }
}
