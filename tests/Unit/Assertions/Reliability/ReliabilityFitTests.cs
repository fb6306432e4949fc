using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;
using Trefoil.Unit.Assertions.Lenses;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Reliability;

/// <summary>The fit on generated agents of known reliability.</summary>
public sealed class ReliabilityFitTests
{
    private static readonly double[] Accuracies = [0.95, 0.9, 0.5, 0.45, 0.4, 0.35, 0.3];

    private readonly Crowd _crowd = new();

    [Theory]
    [InlineData(4, true)]
    [InlineData(1000, false)]
    public void Accuracies_are_recovered_and_beat_the_majority(int values, bool hasTable)
    {
        ClaimObject Truth(int question) => ClaimObject.Text($"v{question % values}");
        _crowd.Ask(600, Accuracies.Length, (question, agent) =>
            Truth(question + (_crowd.Random.Chance(Accuracies[agent]) ? 0 : 1 + _crowd.Random.Below(3))));

        var model = ReliabilityFit.Of(_crowd.Claims);

        Assert.Equal((4200, 600, hasTable), (model.Claims, model.Questions, model.TableOf("p") is not null));
        Assert.All(model.Agents.Zip(Accuracies), one => Assert.Equal(one.Second, one.First.AccuracyPpm / 1e6, 0.09));
        Assert.All(model.Agents, agent => Assert.Equal(600, agent.Claims));
        Assert.InRange(_crowd.Score(LensKind.Consensus, Truth), 0.7, 0.88);
        Assert.InRange(_crowd.Score(LensKind.Reliability, Truth), 0.92, 1);
    }

    [Fact]
    public void Biased_and_contrary_agents_are_read_for_what_they_tell()
    {
        // One in five is true. Three agents miss most of those, one always says true, and one says the opposite.
        static ClaimObject Truth(int question) => ClaimObject.Boolean(question % 5 == 0);
        (double IfTrue, double IfFalse)[] saysTrue =
            [(0.4, 0.01), (0.4, 0.01), (0.4, 0.01), (1, 1), (0.05, 0.95), (0.85, 0.15)];
        _crowd.Ask(600, saysTrue.Length, (question, agent) =>
            ClaimObject.Boolean(
                _crowd.Random.Chance(question % 5 == 0 ? saysTrue[agent].IfTrue : saysTrue[agent].IfFalse)));

        Assert.InRange(_crowd.Score(LensKind.Consensus, Truth), 0, 0.9);
        Assert.InRange(_crowd.Score(LensKind.Reliability, Truth), 0.96, 1);
    }

    [Fact]
    public void What_is_learned_of_one_predicate_carries_over_to_another()
    {
        _crowd.Ask(200, 5, (question, agent) => ClaimObject.Text(agent < 2 ? $"{question}" : $"{question} {agent}"));
        _crowd.Ask(1, 5, (_, agent) => ClaimObject.Text(agent < 2 ? "right" : "wrong"), "new");

        Assert.Equal("wrong", _crowd.Answers(LensKind.Consensus, "new")[0].Winner!.Object.ToString());
        Assert.Equal("right", _crowd.Answers(LensKind.Reliability, "new")[0].Winner!.Object.ToString());
    }

    [Fact]
    public void Precise_agents_weigh_more_whatever_the_magnitude_of_a_question()
    {
        double[] noise = [0.01, 0.01, 0.1, 0.1, 0.3];
        static double Truth(int question) => Math.Pow(10, question - 200);
        _crowd.Ask(500, noise.Length, (question, agent) => ClaimObject.Number(
            Truth(question) * (1 + (noise[agent] * (_crowd.Random.Below(2001) - 1000) / 1000))));
        double Error(LensKind lens) =>
            _crowd.Answers(lens).Index().Average(one => Math.Abs((one.Item.Estimate!.Value / Truth(one.Index)) - 1));

        var agents = ReliabilityFit.Of(_crowd.Claims).Agents;

        Assert.InRange(Error(LensKind.Reliability), 0, Error(LensKind.Mean) / 4);
        Assert.True(agents[0].PrecisionPpm > 5.0 * agents[2].PrecisionPpm
            && agents[2].PrecisionPpm > 3.0 * agents[4].PrecisionPpm);
        Assert.True(agents[0].AccuracyPpm > agents[2].AccuracyPpm && agents[2].AccuracyPpm > agents[4].AccuracyPpm);
    }

    [Fact]
    public void An_agent_gains_nothing_from_questions_that_only_it_answers()
    {
        _crowd.Ask(100, 1, (question, _) => ClaimObject.Boolean(question % 2 == 0));

        var model = ReliabilityFit.Of(_crowd.Claims);

        Assert.Equal(
            new AgentReliability(Crowd.Agent(0), 100, model.UnknownAccuracyPpm, Ppm.One), Assert.Single(model.Agents));
    }

    [Fact]
    public void Order_repeats_and_claims_that_do_not_count_leave_no_trace()
    {
        _crowd.Ask(40, 4, (_, _) => ClaimObject.Text("replaced"), "class");
        var replaced = _crowd.Claims.Count;
        Mixed(_crowd);
        var expected = ReliabilityFit.Of(_crowd.Claims.Skip(replaced)).Encode();
        _crowd.Say(0, 9, ClaimObject.Text("unsure"), confidence: 0);
        var late = _crowd.Claims[0];
        ClaimState Later(Record.Retraction[] retractions, Lifecycle state) => new()
        {
            Id = late.Id,
            Assertion = late.Assertion with { StatedLifecycle = state },
            Ingested = new(1_000_000, 0, default),
            Retractions = retractions,
        };

        ClaimState[] all =
        [
            .. _crowd.Claims, .. _crowd.Claims, Later([], Lifecycle.Rejected),
            Later([new(late.Id, late.Assertion.Agent, default)], Lifecycle.Approved),
        ];
        _crowd.Random.Shuffle(all);

        Assert.Equal(expected, ReliabilityFit.Of(all).Encode());
    }

    [Fact]
    public void Any_history_gives_a_valid_model()
    {
        for (var i = 0; i < 300; i++)
        {
            var model = ReliabilityFit.Of(LensCase.Fold(LensWorld.History(_crowd.Random, 12)));
            Assert.True(ReliabilityModel.TryDecode(model.Encode(), out _));
        }

        double[] extremes = [double.MaxValue, double.MinValue, double.Epsilon, 0];
        for (var i = 0; i < 2000; i++)
        {
            var value = ClaimObject.Number(extremes[_crowd.Random.Below(extremes.Length)]);
            _crowd.Say(0, _crowd.Random.Below(5), value, $"p{i / 3}", confidence: i % 2 == 0 ? 1u : Ppm.One);
        }

        Assert.True(ReliabilityModel.TryDecode(ReliabilityFit.Of(_crowd.Claims).Encode(), out _));
        Assert.True(ReliabilityModel.TryDecode(ReliabilityFit.Of([]).Encode(), out _));
    }

    [Fact]
    public void A_model_keeps_the_busiest_agents_and_predicates_within_its_size()
    {
        const int agents = ReliabilityModel.MaxAgents + 500;
        for (var i = 0; i < agents + 100; i++)
        {
            _crowd.Say(i / 10, agents - 1 - (i % agents), ClaimObject.Integer(i / 10 % ValueTable.MaxValues));
        }

        for (var i = 0; i < ReliabilityModel.MaxTables; i++)
        {
            _crowd.Ask(8, 2, (question, _) => ClaimObject.Boolean(question % 2 == 0), $"small{i}");
        }

        var bytes = ReliabilityFit.Of(_crowd.Claims).Encode();

        Assert.InRange(bytes.Length, ReliabilityModel.MaxMatrixBytes, ReliabilityModel.MaxBytes);
        Assert.True(ReliabilityModel.TryDecode(bytes, out var model));
        Assert.Equal(ReliabilityModel.MaxAgents, model.Agents.Count);
        Assert.Equal(2, model.Find(Crowd.Agent(agents - 1), out _).Claims);
        Assert.NotNull(model.TableOf("p"));
        Assert.Single(Enumerable.Range(0, ReliabilityModel.MaxTables), i => model.TableOf($"small{i}") is null);
    }

    [Fact]
    public void Only_a_whole_model_of_a_known_format_is_decoded()
    {
        var bytes = SampleModels.WithTable.Model.Encode();

        Assert.True(ReliabilityModel.TryDecode(bytes, out var model));
        Assert.Equal(bytes, model.Encode());
        Assert.All(Enumerable.Range(0, bytes.Length), cut =>
            Assert.False(ReliabilityModel.TryDecode(bytes.AsSpan(0, cut), out _)));
        Assert.False(ReliabilityModel.TryDecode([.. bytes, 0], out _));
        Assert.False(ReliabilityModel.TryDecode([2, .. bytes[1..]], out _));
        Testing.Golden.Check("Assertions", "reliability-model", Convert.ToHexStringLower(bytes));
    }

    [Fact]
    public void A_fit_can_be_cancelled() =>
        Assert.Throws<OperationCanceledException>(() =>
            new ReliabilityFit().Fit(new CancellationToken(canceled: true)));

    [Fact]
    public void Without_a_model_the_lens_names_the_remedy() => Assert.Contains(
        "trefoil assert learn",
        Assert.Throws<ArgumentException>(() => Lens.Resolve([], new LensOptions { Lens = LensKind.Reliability }))
            .Message,
        StringComparison.Ordinal);

    private static void Mixed(Crowd crowd) => crowd
        .Ask(40, 4, (question, agent) =>
            ClaimObject.Boolean(question % 2 == 0 || crowd.Random.Below(8) < agent), "class")
        .Ask(40, 4, (question, agent) => ClaimObject.Text($"{question + crowd.Random.Below(1 + agent)}"), "name")
        .Ask(40, 4, (question, agent) => ClaimObject.Number(question + crowd.Random.Below(1 + agent)), "size");
}
