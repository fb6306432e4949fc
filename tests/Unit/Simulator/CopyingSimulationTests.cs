using Trefoil.Cli.Simulate;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;
using Fault = Trefoil.Simulator.SimulationCounts.Fault;
using Progress = Trefoil.Simulator.SimulationCounts.Progress;

namespace Trefoil.Unit.Simulator;

public sealed class CopyingSimulationTests
{
    [Fact]
    [Slow]
    public void Crashes_and_full_disks_in_the_middle_of_a_copy_lose_nothing()
    {
        var counts = new SimulationCounts();
        for (var seed = 1UL; seed <= 6; seed++)
        {
            var result = Simulation.Run(ScenarioCatalog.Find("copying")!.OptionsOf(seed));
            Assert.Null(result.Failure);
            counts.Add(result.Counts);
        }

        string[] expected =
        [
            Fault.CrashInCopy, Fault.OutOfSpace, Progress.KeySnapshotsInstalled, Progress.ReadWithoutCopies,
            Progress.HistoriesJudged,
        ];
        Assert.All(expected, name => Assert.True(counts[name] > 0, $"never happened: {name}"));
    }
}
