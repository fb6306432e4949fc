using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Machines.Health;

namespace Trefoil.Cluster.Machines;

/// <summary>Machines lose power, and with it what they had not synced.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class PowerFailureTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task By_default_power_failures_of_any_nodes_lose_nothing()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Default);
        var cuts = new PowerCuts(room, output);
        for (var round = 0; round < Soak.Share(2, 50); round++)
        {
            await (round == 0 ? cuts.FailAsync(3) : cuts.FailUpToAsync(Soak.Times(2, 3)));

            await AwaitWellAsync(room.Nodes, room.Ledger);
        }
    }
}
