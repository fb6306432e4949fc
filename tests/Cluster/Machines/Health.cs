using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Waits for what an operator sees of a managed cluster.</summary>
internal static class Health
{
    /// <summary>Starts some of the nodes, and waits until their cluster can lose one.</summary>
    public static async Task<Ledger> FoundAsync(SeededNodes nodes, IReadOnlyList<SeededNode> founders)
    {
        await StartAsync(founders);
        await nodes.AwaitCopiesAsync();
        var ledger = await Ledger.OpenAsync(founders);
        await AwaitWellAsync(nodes, ledger);
        return ledger;
    }

    /// <summary>Every running node takes writes and has all acknowledged ones, and the check finds nothing.</summary>
    public static async Task AwaitWellAsync(SeededNodes nodes, Ledger ledger)
    {
        var running = nodes.All.FindAll(node => node.IsRunning);
        await ledger.AwaitWholeAsync(running);
        await nodes.AwaitCopiesAsync();
        await Eventually.See("check", "no finding", running[0].PollCheckAsync,
            check => check.Output.EndsWith("all is well.\n", StringComparison.Ordinal), Deadline);
        Assert.DoesNotContain(running, node => node.HasExited);
    }

    public static Task<(int Status, string Body)> AwaitReadinessAsync(SeededNode node, int status) => Eventually.See(
        $"/readyz of {node.Port}", $"{status}", () => NodeCalls.GetAsync($"{node.Api}/readyz"),
        answer => answer.Status == status, Deadline);
}
