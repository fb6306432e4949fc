using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;
using Xunit;

namespace Trefoil.Unit.Assertions.Reliability;

public sealed class ReliableNumberTests
{
    private readonly Crowd _crowd = new();

    [Theory]
    [InlineData(3)]
    [InlineData(30)]
    public void Agents_that_agree_give_the_exact_number_beside_one_in_another_unit(int towns)
    {
        _crowd.Ask(towns, 5, (town, agent) => ClaimObject.Number((1000.1 + town) * (agent == 4 ? 1000 : 1)));

        Assert.Equal(Enumerable.Range(0, towns).Select(town => 1000.1 + town), Estimates());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Two_exact_agents_beat_a_majority_of_careless_ones(int careless)
    {
        _crowd.Ask(100, 2 + careless, (town, agent) =>
            ClaimObject.Integer((10_000 * town) + (agent < 2 ? 0 : 1 + _crowd.Random.Below(2000))));

        Assert.Equal(Enumerable.Range(0, 100).Select(town => 10_000.0 * town), Estimates());
    }

    [Fact]
    public void A_wild_agent_neither_moves_a_measurement_nor_hides_who_is_precise()
    {
        double[] noise = [0.1, 0.1, 1, 1, 1e12];
        _crowd.Ask(300, 5, (place, agent) => ClaimObject.Number(place + (noise[agent] * (_crowd.Random.Fraction() - 0.5))));

        var agents = ReliabilityFit.Of(_crowd.Claims).Agents;

        Assert.InRange(Estimates().Index().Average(one => Math.Abs(one.Item - one.Index)), 0, 0.04);
        Assert.True(agents[0].PrecisionPpm > 3.0 * agents[2].PrecisionPpm);
    }

    [Fact]
    public void Ratings_that_agree_by_chance_are_averaged_without_their_outliers()
    {
        _crowd.Ask(200, 7, (_, _) => ClaimObject.Integer(_crowd.Random.Chance(0.5) ? 0 : _crowd.Random.Below(100)));
        foreach (var (agent, rating) in ((int[])[0, 0, 0, 0, 30, 30, 100_000]).Index())
        {
            _crowd.Say(200, agent, ClaimObject.Integer(rating));
        }

        Assert.InRange(Estimates().Last(), 5, 15);
        Assert.True(ReliabilityModel.TryDecode(ReliabilityFit.Of(_crowd.Claims).Encode(), out var model));
        Assert.InRange(model.RuleOf("p")!.Value.Scale, 50, 100);
    }

    [Fact]
    public void An_exact_integer_is_not_rounded()
    {
        var answer = _crowd.Ask(1, 3, (_, _) => ClaimObject.Integer(long.MaxValue - 1)).Answers(LensKind.Reliability)[0];

        Assert.Equal((null, long.MaxValue - 1), (answer.Estimate, answer.Winner!.Object.AsInteger));
    }

    private IEnumerable<double> Estimates() => _crowd.Answers(LensKind.Reliability).Select(answer => answer.Estimate!.Value);
}
