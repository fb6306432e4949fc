using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>One disk hangs or is slow under load. Asserts safety and progress, and measures the pauses.</summary>
internal static class DiskHang
{
    public const string LeadingPrimary = "hung disk of the primary, which is the Raft leader";
    public const string FollowingPrimary = "hung disk of the primary, which is not the Raft leader";
    public const string LeadingReplica = "hung disk of a replica, which is the Raft leader";
    public const string FollowingReplica = "hung disk of a replica, which is not the Raft leader";
    public const string SlowReplica = "slow disk of a replica";

    /// <summary>A slow disk is frozen for this long, and then works for a tenth of it.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(300);

    /// <summary>Returns the pauses of key writes, and how long <c>cluster check</c> took if the disk hung.</summary>
    public static async Task<(Pauses Pauses, TimeSpan? Check)> RunAsync(MachineRoom room, string fault)
    {
        var isPrimary = fault is LeadingPrimary or FollowingPrimary;
        var victim = await ChooseAsync(room, isPrimary, leads: fault is LeadingPrimary or LeadingReplica);
        var (all, primary) = (room.Nodes.All, (await room.Nodes.ShardsAsync(1))[0][0]);
        (Pauses Pauses, TimeSpan? Check) figures = default;
        await using (var load = new MachineLoad(room.Ledger, all))
        {
            await load.AwaitWritesAsync(all);
            load.TakePauses();
            try
            {
                figures = fault == SlowReplica
                    ? (await SlowDownAsync(room.DiskOf(victim), load, all), null)
                    : await HangAsync(room, victim, load);
            }
            finally
            {
                room.DiskOf(victim).Thaw();
            }

            await load.AwaitWritesAsync(all);
        }

        await AwaitWellAsync(room.Nodes, room.Ledger);
        Assert.Equal(isPrimary, primary != (await room.Nodes.ShardsAsync(1))[0][0]);
        return figures;
    }

    private static async Task<(Pauses, TimeSpan?)> HangAsync(MachineRoom room, SeededNode victim, MachineLoad load)
    {
        var others = room.Nodes.All.FindAll(node => node != victim);
        room.DiskOf(victim).Freeze();

        await AwaitReadinessAsync(victim, 503);

        // Its replicas acknowledge writes without it, so writes that go on do not show that its lease has run out.
        await Eventually.See(
            "the primaries", $"none on {victim.Address}", others[0].TopologyAsync,
            topology => topology.Shards.All(shard => topology.Find(shard.Primary)!.Endpoints.RespPort != victim.Port),
            Deadline);
        await load.AwaitWritesAsync(others);
        await load.AwaitKeysAsync(100, room.Nodes.All);
        var pauses = load.TakePauses();

        Assert.Equal("OK", await victim.CallAsync("SET", "a", "1"));
        await Task.WhenAll(others.Select(node => AwaitReadinessAsync(node, 200)));
        var clock = new Stopwatch();
        var check = await Eventually.See("check", $"disk-stalled of {victim.Address}", () =>
        {
            clock.Restart();
            return others[0].ClusterAsync("check");
        }, result => result.Output.Split('\n').Any(NamesDisk), Deadline);
        Assert.Equal(1, check.ExitCode);
        return (pauses, clock.Elapsed);

        bool NamesDisk(string line) => line.Contains("disk-stalled") && line.Contains(victim.Address);
    }

    private static async Task<Pauses> SlowDownAsync(LoopDisk disk, MachineLoad load, List<SeededNode> nodes)
    {
        using var timer = new PeriodicTimer(Stall / 10);
        var written = load.AwaitKeysAsync(100, nodes);
        for (var stalls = 0; stalls < 15 || !written.IsCompleted; stalls++)
        {
            disk.Freeze();
            for (var tick = 0; tick < 10; tick++)
            {
                await timer.WaitForNextTickAsync();
            }

            disk.Thaw();
            await timer.WaitForNextTickAsync();
        }

        await written;
        return load.TakePauses();
    }

    /// <summary>Finds a node with these roles, and moves the primary role if there is none.</summary>
    private static async Task<SeededNode> ChooseAsync(MachineRoom room, bool isPrimary, bool leads)
    {
        var chosen = await Eventually.See("the roles", "a node that has them", async () =>
        {
            var shard = (await room.Nodes.ShardsAsync(1))[0];
            var (id, topology) = (await shard[0].InfoAsync("raft", "raft_leader"), await shard[0].TopologyAsync());
            if (shard.Find(node => node.Port == topology.FindByRespId(id)?.Endpoints.RespPort) is not { } leader)
            {
                return null;
            }

            var found = shard.Find(node => (node == shard[0]) == isPrimary && (node == leader) == leads);
            if (found is null)
            {
                await shard[0].ClusterAsync("failover", (leader == shard[0] ? shard[1] : leader).Address);
                await AwaitWellAsync(room.Nodes, room.Ledger);
            }

            return found;
        }, node => node is not null, Deadline);
        return chosen!;
    }
}
