using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Machines lose power in a cluster that acknowledges keys before they are synced.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class ReceivedPowerFailureTests(ITestOutputHelper output)
{
    /// <summary>How long two nodes get to elect a primary that lacks keys. A correct cluster waits it out.</summary>
    private static readonly TimeSpan Temptation = TimeSpan.FromSeconds(6);

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task With_received_one_power_failure_loses_nothing_and_that_of_all_nodes_is_reported()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Received);
        await APrimaryWaitsForTheReplicaThatHasItsKeysAsync(room);
        var cuts = new PowerCuts(room, output);
        for (var round = 0; round < Soak.Share(1, 50); round++)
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

    private static async Task APrimaryWaitsForTheReplicaThatHasItsKeysAsync(MachineRoom room)
    {
        var shard = (await room.Nodes.ShardsAsync(1))[0];
        var (primary, stopped, paused) = (shard[0], shard[1], shard[2]);
        await stopped.StopAsync();
        await Eventually.See("the replica set", "two members", primary.TopologyAsync,
            topology => topology.Shards.Any(each => each.ReplicaSet.Count == 2), Deadline);
        await using (var connection = await primary.ConnectAsync())
        {
            for (var i = 0; i < 320; i++)
            {
                await Eventually.See("a key", "OK", () => room.Ledger.WriteKeyAsync(connection), ok => ok, Deadline);
            }
        }

        await paused.SignalAsync("-STOP");
        await room.CutPowerAsync(primary);
        await StartAsync(primary, stopped);
        var write = Eventually.Equals("a write", "OK", () => primary.CallAsync("SET", "a", "1"), Deadline);
        await write.WaitAsync(Temptation, TestContext.Current.CancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await paused.SignalAsync("-CONT");

        await write;
        await AwaitWellAsync(room.Nodes, room.Ledger);
    }
}
