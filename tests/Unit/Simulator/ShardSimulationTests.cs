using Trefoil.Simulator;
using Xunit;

namespace Trefoil.Unit.Simulator;

/// <summary>Leases, elections, replica sets and log shipping together, under every fault of the simulator, judged by what clients are told.</summary>
public sealed class ShardSimulationTests
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1UL, 20UL, 700, 60)]
    [InlineData(21UL, 30UL, 500, 30)]
    public void These_seeds_lose_no_acknowledged_write_and_show_no_write_undone(
        ulong first, ulong last, int writesFloor, int epochsFloor)
    {
        var counts = new SimulationCounts();
        for (var seed = first; seed <= last; seed++)
        {
            var result = Run(seed);
            Assert.True(result.Failure is null, $"{result.Failure}\n{string.Join('\n', result.TraceTail.TakeLast(80))}");
            counts.Add(result.Counts);
        }

        var writes = counts["clients: writes acknowledged, asynchronous"] + counts["clients: writes acknowledged, quorum"] + counts["clients: writes acknowledged, synchronous"];
        var epochs = counts["shards: epochs served"];
        Assert.True(writes > writesFloor && epochs > epochsFloor, $"too little work: {writes} writes, {epochs} epochs");
    }

    private static SimulationResult Run(ulong seed) => Simulation.Run(new SimulationOptions { Seed = seed, FaultPhase = Short, Shards = true });
}
