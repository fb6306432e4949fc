using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Machines lose power, and with it what they had not synced.</summary>
[Interop]
public sealed class PowerFailureTests(ITestOutputHelper output)
{
    /// <summary>How long two nodes get to elect a primary that lacks keys. A correct cluster waits it out.</summary>
    private static readonly TimeSpan Temptation = TimeSpan.FromSeconds(6);

    [Fact]
    public async Task A_primary_that_lost_power_waits_for_the_replica_that_has_its_keys()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Received);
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
