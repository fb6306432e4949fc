using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Machines lose power in a cluster that acknowledges keys before they are synced.</summary>
[Interop]
public sealed class ReceivedPowerFailureTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task With_received_one_power_failure_loses_nothing_and_that_of_all_nodes_is_reported()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Received);
        var cuts = new PowerCuts(room, output);
        for (var round = 0; round < Soak.Share(2, 50); round++)
        {
            await cuts.FailAsync(1);

            await AwaitWellAsync(room.Nodes, room.Ledger);
        }

        await cuts.FailAsync(3);

        await Eventually.See("check", "writes-may-be-lost", room.Nodes[0].PollCheckAsync,
            check => check.Output.Contains("writes-may-be-lost", StringComparison.Ordinal), Deadline);
        await Eventually.See("the logs", "a warning", () => Task.FromResult(string.Concat(room.Nodes.All.Select(
            node => node.Log))), log => log.Contains("may be lost", StringComparison.Ordinal), Deadline);
        await Eventually.See("claims and points", "all of them", () => room.Ledger.LackAsync(room.Nodes[0]),
            lack => !lack.Contains("claims") && !lack.Contains("points"), Deadline);
    }
}
