using Trefoil.Cli.Simulate;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Simulator;

public sealed class LifecycleSimulationTests
{
    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData("founding", 12, 1)]
    [InlineData("scaling", 2, 10)]
    [InlineData("operations", 3, 10)]
    public void Managed_clusters_form_and_converge_under_faults(string scenario, int seeds, int layouts)
    {
        var writes = 0L;
        for (var seed = 1; seed <= Soak.Times(seeds, 50 * seeds); seed++)
        {
            var result = Simulation.Run(ScenarioCatalog.Find(scenario)!.OptionsOf((ulong)seed));
            Assert.True(result.Failure is null, $"{result.Failure}\n{string.Join('\n', result.TraceTail.TakeLast(80))}");
            Assert.True(result.Counts[SimulationCounts.Progress.Placed] >= layouts);
            writes += result.Counts[SimulationCounts.Progress.AcknowledgedQuorum];
        }

        Assert.True(writes > 50, $"only {writes} writes were acknowledged");
    }
}
