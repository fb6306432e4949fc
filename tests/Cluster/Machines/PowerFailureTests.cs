using System.Diagnostics;
using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Machines lose power, and with it what they had not synced.</summary>
/// <remarks><c>TREFOIL_POWER_SEED</c> repeats a run's choices.</remarks>
[Interop]
public sealed class PowerFailureTests(ITestOutputHelper output)
{
    /// <summary>How long two nodes get to elect a primary that lacks keys. A correct cluster waits it out.</summary>
    private static readonly TimeSpan Temptation = TimeSpan.FromSeconds(6);

    private static readonly int Seed = Environment.GetEnvironmentVariable("TREFOIL_POWER_SEED") is { } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : Environment.ProcessId;

    private readonly Random _random = new(Seed);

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
    public async Task By_default_power_failures_of_any_nodes_lose_nothing()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Default);
        for (var round = 0; round < Soak.Times(2, 50); round++)
        {
            await FailAsync(room, round == 0 ? 3 : _random.Next(1, Soak.Times(3, 4)));

            await AwaitWellAsync(room.Nodes, room.Ledger);
        }
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task With_received_one_power_failure_loses_nothing_and_that_of_all_nodes_is_reported()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Received);
        for (var round = 0; round < Soak.Times(2, 50); round++)
        {
            await FailAsync(room, 1);

            await AwaitWellAsync(room.Nodes, room.Ledger);
        }

        await FailAsync(room, 3);

        await Eventually.See("check", "writes-may-be-lost", () => room.Nodes[0].ClusterAsync("check"),
            check => check.Output.Contains("writes-may-be-lost", StringComparison.Ordinal), Deadline);
        await Eventually.See("the logs", "a warning", () => Task.FromResult(string.Concat(room.Nodes.All.Select(
            node => node.Log))), log => log.Contains("may be lost", StringComparison.Ordinal), Deadline);
        await Eventually.See("claims and points", "all of them", () => room.Ledger.LackAsync(room.Nodes[0]),
            lack => !lack.Contains("claims") && !lack.Contains("points"), Deadline);
    }

    /// <summary>Cuts the power of random nodes under load, and waits until all nodes take writes again.</summary>
    private async Task FailAsync(MachineRoom room, int count)
    {
        var (all, primary) = (room.Nodes.All, (await room.Nodes.ShardsAsync(1))[0][0]);
        List<SeededNode> victims = [.. all.OrderBy(_ => _random.Next()).Take(count)];
        var (keys, returnsAtOnce) = (_random.Next(1, 100), count > 1 || _random.Next(2) == 0);
        output.WriteLine($"seed {Seed}, {room.Ledger}: {string.Join(' ', victims.Select(node => node.Port))} "
            + $"lose power, the primary is {primary.Port}");
        await using var load = new MachineLoad(room.Ledger, all);
        await load.AwaitWritesAsync(all);
        await load.AwaitKeysAsync(keys, primary);

        await room.CutPowerAsync(victims);
        if (!returnsAtOnce)
        {
            await load.AwaitWritesAsync([.. all.Except(victims)]);
        }

        var clock = Stopwatch.StartNew();
        await StartAsync(victims);
        await load.AwaitWritesAsync(all);
        output.WriteLine($"  all nodes take writes {clock.Elapsed.TotalSeconds:F1} s after the power returned");
    }
}
