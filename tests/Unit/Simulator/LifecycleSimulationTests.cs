using Trefoil.Cli.Simulate;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;
using Progress = Trefoil.Simulator.SimulationCounts.Progress;

namespace Trefoil.Unit.Simulator;

public sealed class LifecycleSimulationTests
{
    [Theory]
    [InlineData("founding", 12, 1)]
    [InlineData("scaling", 2, 10)]
    [InlineData("machines", 2, 6)]
    [InlineData("machine-operations", 2, 8)]
    [Slow]
    public void Managed_clusters_form_and_converge_under_faults(string scenario, int seeds, int layouts) =>
        Run(scenario, seeds, layouts);

    [Fact]
    public void Address_changes_wipes_drains_and_removals_lose_no_acknowledged_write()
    {
        string[] inEverySeed =
        [
            Progress.AddressesChanged, Progress.DisksWiped, Progress.NodesDrained, Progress.NodesRemoved,
            Progress.ClaimsAcknowledged, Progress.ClaimsMoved, Progress.ClaimsJudged,
            Progress.PointsMoved, Progress.PointShardsHandedOver, Progress.PointsJudged,
        ];
        string[] inSomeSeed =
        [
            Progress.PointsAny, Progress.PointsOne, Progress.PointsQuorum, Progress.PointsAll,
            Progress.PointHintsDelivered, Progress.PointHintsRedirected,
        ];

        var runs = Run("operations", seeds: 3, layouts: 10);

        Assert.All(inEverySeed, name => Assert.DoesNotContain(0, runs.Select(counts => counts[name])));
        Assert.All(inSomeSeed, name => Assert.Contains(runs, counts => counts[name] > 0));
    }

    [Fact]
    [Slow]
    public void While_one_machine_fails_in_any_way_all_three_models_take_writes_and_none_is_lost() =>
        Assert.All(Run("outages", seeds: 2, layouts: 5), counts => Assert.True(counts[Progress.OutagesJudged] >= 5));

    [Fact]
    [Slow]
    public void A_machine_that_comes_back_wrong_loses_no_key_without_a_report() =>
        Assert.All(Run("sickness", seeds: 3, layouts: 4), counts => Assert.True(counts[Progress.SicknessJudged] >= 3));

    private static List<SimulationCounts> Run(string scenario, int seeds, int layouts)
    {
        var runs = new List<SimulationCounts>();
        for (var seed = 1; seed <= seeds; seed++)
        {
            var result = Simulation.Run(ScenarioCatalog.Find(scenario)!.OptionsOf((ulong)seed));
            Assert.True(result.Failure is null, $"{result.Failure}\n{string.Join('\n', result.TraceTail.TakeLast(80))}");
            Assert.True(result.Counts[Progress.Placed] >= layouts);
            runs.Add(result.Counts);
        }

        var writes = runs.Sum(counts => counts[Progress.AcknowledgedQuorum]);
        Assert.True(writes > 50, $"only {writes} writes were acknowledged");
        return runs;
    }
}
