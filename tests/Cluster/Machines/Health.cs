using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Shards;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Waits for what an operator sees of a managed cluster.</summary>
internal static class Health
{
    /// <summary>Three standalone nodes, and in the soak also five sharded ones.</summary>
    public static TheoryData<int> Sizes => Soak.IsOn ? [3, 5] : [3];

    public static SeededNodes OfSize(int count) => new("start", count, seeds: 3, count > 3 ? ["--shards", "auto"] : []);

    /// <summary>The machines that hold the keys with the hash tag <c>{k}</c>, the primary's first.</summary>
    public static async Task<List<SeededNode>> HoldersAsync(SeededNodes nodes)
    {
        await (nodes.All.Count > 3 ? nodes.AwaitEvenAsync() : Task.CompletedTask);
        var topology = await nodes.SettledAsync();
        var shard = topology.ShardOf(topology.OwnerOf(HashSlot.Of("k"u8))!.Id)!;
        return [.. shard.ReplicaSet.OrderBy(id => id != shard.Primary).Select(id => topology.MachineOf(topology.Find(id)!))
            .Select(machine => nodes.All.Single(node => node.Port == machine.Endpoints.RespPort))];
    }

    public static Task<ToolResult> AwaitFindingAsync(SeededNode node, string text) =>
        Eventually.See("check", text, node.PollCheckAsync, check => check.Output.Contains(text), Deadline);

    /// <summary>Starts some of the nodes, and waits until their cluster can lose one.</summary>
    public static async Task<Ledger> FoundAsync(SeededNodes nodes, IReadOnlyList<SeededNode> founders)
    {
        await StartAsync(founders);
        await nodes.AwaitCopiesAsync();
        var ledger = await Ledger.OpenAsync(founders);
        await AwaitWellAsync(nodes, ledger);
        return ledger;
    }

    /// <summary>Every running node takes writes and has all acknowledged ones, and the check finds no fault.</summary>
    public static async Task AwaitWellAsync(SeededNodes nodes, Ledger ledger)
    {
        var running = nodes.All.FindAll(node => node.IsRunning);
        await ledger.AwaitWholeAsync(running);
        await nodes.AwaitCopiesAsync();
        var isReceived = (await nodes.SettledAsync()).SettingOf("replication_ack") == AckModes.Received;
        var verdict = isReceived ? @"(?s)writes-unsynced.* 0 errors, 1 warning\.\n$" : @"all is well\.\n$";
        await Eventually.See(
            "check", verdict, running[0].PollCheckAsync, check => Regex.IsMatch(check.Output, verdict), Deadline);
        Assert.DoesNotContain(running, node => node.HasExited);
    }

    public static Task<(int Status, string Body)> AwaitReadinessAsync(SeededNode node, int status) => Eventually.See(
        $"/readyz of {node.Port}", $"{status}", () => NodeCalls.GetAsync($"{node.Api}/readyz"),
        answer => answer.Status == status, Deadline);
}
