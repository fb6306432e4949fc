using Trefoil.Cli.Simulate;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;
using Progress = Trefoil.Simulator.SimulationCounts.Progress;

namespace Trefoil.Unit.Simulator;

public sealed class RelaySimulationTests
{
    [Fact]
    [Slow]
    public void Histories_through_relays_detours_and_moved_connections_are_linearizable()
    {
        var counts = new SimulationCounts();
        for (var seed = 1UL; seed <= 8; seed++)
        {
            counts.Add(Run(seed).Counts);
        }

        string[] expected =
        [
            Progress.Relayed, Progress.Detoured, Progress.SessionsRebuilt, Progress.HandedOver, Progress.HistoriesJudged,
            Progress.CollectionsJudged, Progress.Resumed, Progress.PipelinedReplies,
        ];
        Assert.All(expected, name => Assert.True(counts[name] > 0, $"never happened: {name}"));
    }

    /// <summary>The relay is asynchronous code, so this shows that none of it leaves the simulator's thread.</summary>
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_seed_with_relays_repeats_exactly() => Assert.All(
        Enumerable.Range(1, Soak.Times(1, 20)),
        seed => Assert.Equal(Run((ulong)seed).TraceHash, Run((ulong)seed).TraceHash));

    private static SimulationResult Run(ulong seed)
    {
        var result = Simulation.Run(ScenarioCatalog.Find("relay")!.OptionsOf(seed));
        Assert.True(result.Failure is null, $"{result.Failure}\n{string.Join('\n', result.TraceTail.TakeLast(80))}");
        return result;
    }
}
