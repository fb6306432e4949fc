using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Shards;

/// <summary>Waits for the layout of a cluster with one shard per machine.</summary>
internal static class Layout
{
    public static readonly string[] KeysOnly =
        ["--shards", "auto", "--assertions", "false", "--timeseries", "false"];

    /// <summary>Until every running node is the primary of an even share, and has three copies in sync.</summary>
    public static async Task AwaitEvenAsync(this SeededNodes nodes, TimeSpan? deadline = null)
    {
        var running = nodes.All.FindAll(node => node.IsRunning);
        await Eventually.Equals(
            "placement", "", async () => ProblemIn(await nodes.SettledAsync(deadline), running.Count),
            deadline ?? SeededNodes.Deadline);
        await Eventually.See("check", "no finding", running[0].PollCheckAsync,
            check => check.Output.EndsWith("all is well.\n", StringComparison.Ordinal), SeededNodes.Deadline);
    }

    public static async Task CheckWithValkeyCliAsync(this SeededNode node)
    {
        var output = (await Tool.RunLongAsync("valkey-cli", "--cluster", "check", node.Address)).Ok().Output;
        Assert.Contains("All nodes agree about slots configuration", output, StringComparison.Ordinal);
        Assert.Contains("All 16384 slots covered", output, StringComparison.Ordinal);
    }

    private static string ProblemIn(Topology topology, int machines)
    {
        var slots = topology.Machines.Select(node => topology.SlotsOn(node.Id)).ToList();
        var complete = topology.Shards.Count(shard => topology.SlotCountOf(shard.Primary) > 0 && !shard.IsElecting
            && shard.ReplicaSet.DistinctBy(topology.MachineOf).Count() == 3 && topology.MembersOf(shard).Count() == 3);
        return slots.Count == machines && slots.Sum() == HashSlot.Count && slots.Max() - slots.Min() <= 1
            && complete == machines && topology.Migrations.All(move => move.IsClean)
            ? ""
            : $"the machines have [{string.Join(' ', slots)}] slots, and {complete} shards are complete";
    }
}
