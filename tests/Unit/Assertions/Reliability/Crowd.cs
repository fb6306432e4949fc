using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Assertions.Reliability;

/// <summary>Generated claims of numbered agents about numbered questions.</summary>
internal sealed class Crowd
{
    public Prng Random { get; } = new(7);

    public List<ClaimState> Claims { get; } = [];

    public static AgentKey Agent(int number) => AgentKey.Parse($"{number + 1:x64}");

    public void Say(int question, int agent, ClaimObject value, string predicate = "p", uint confidence = Ppm.One) =>
        Claims.Add(new ClaimState
        {
            Id = AssertionId.Parse($"{Claims.Count:x64}"),
            Ingested = new HybridTime(Claims.Count, 0, default),
            Assertion = new Assertion
            {
                Subject = ConceptPath.Of($"q/{question}"),
                Predicate = predicate,
                Object = value,
                ConfidencePpm = confidence,
                Agent = Agent(agent),
            },
        });

    /// <summary>Every agent answers every question.</summary>
    public Crowd Ask(int questions, int agents, Func<int, int, ClaimObject> answer, string predicate = "p")
    {
        for (var i = 0; i < questions * agents; i++)
        {
            Say(i / agents, i % agents, answer(i / agents, i % agents), predicate);
        }

        return this;
    }

    /// <summary>The answers in the order of the questions, by a model that was encoded and decoded.</summary>
    public LensAnswer[] Answers(LensKind lens, string predicate = "p")
    {
        Assert.True(ReliabilityModel.TryDecode(ReliabilityFit.Of(Claims).Encode(), out var model));
        var options = new LensOptions { Lens = lens, Model = new("", 1, 0, model) };
        return [.. Claims.Where(claim => claim.Assertion.Predicate == predicate)
            .GroupBy(claim => claim.Assertion.Subject).Select(question => Lens.Resolve([.. question], options))];
    }

    /// <summary>The share of questions that a lens answers rightly.</summary>
    public double Score(LensKind lens, Func<int, ClaimObject> truth, string predicate = "p") =>
        Answers(lens, predicate).Index().Average(one => one.Item.Winner!.Object == truth(one.Index) ? 1.0 : 0);
}
