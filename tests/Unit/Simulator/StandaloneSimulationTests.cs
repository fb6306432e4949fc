using Trefoil.Cli.Simulate;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;
using Fault = Trefoil.Simulator.SimulationCounts.Fault;
using Progress = Trefoil.Simulator.SimulationCounts.Progress;

namespace Trefoil.Unit.Simulator;

public sealed class StandaloneSimulationTests
{
    /// <summary>DECRBY and SWAPDB stand for their transactions.</summary>
    private static readonly string[] Commands =
        ["DECRBY", "EVAL", "MSET", "RENAME", "LMOVE", "BLMOVE", "MOVE", "SWAPDB", "FLUSHDB"];

    [Fact]
    [Slow]
    public void Commands_over_slots_and_databases_are_atomic_and_durable_under_faults()
    {
        var counts = new SimulationCounts();
        for (var seed = 1; seed <= 4; seed++)
        {
            counts.Add(Run(seed).Counts);
        }

        string[] expected =
        [
            Fault.KilledPrimary, Fault.CrashTorn, Progress.Replayed, Progress.KeySnapshotsInstalled, Progress.ReadsChecked,
            Progress.SpanningRecordsJudged, Progress.StoresJudged, Progress.PrimariesJudged, Progress.Relayed,
            Progress.HistoriesJudged,
            .. Commands.Select(Progress.Spanned),
        ];
        Assert.All(expected, name => Assert.True(counts[name] > 0, $"never happened: {name}"));
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public void A_seed_with_scripts_repeats_exactly() =>
        Assert.All(Enumerable.Range(1, 10), seed => Assert.Equal(Run(seed).TraceHash, Run(seed).TraceHash));

    private static SimulationResult Run(int seed)
    {
        var result = Simulation.Run(ScenarioCatalog.Find("standalone")!.OptionsOf((ulong)seed));
        Assert.True(result.Failure is null, $"{result.Failure}\n{string.Join('\n', result.TraceTail.TakeLast(80))}");
        return result;
    }
}
