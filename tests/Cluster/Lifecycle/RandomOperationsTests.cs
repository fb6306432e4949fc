using System.Diagnostics;
using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.RestartTests;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>An operator does one thing after another to four managed nodes while clients write all models.</summary>
/// <remarks><c>TREFOIL_OPERATIONS_SEED</c> repeats a run's choices; <c>_MINUTES</c> sets its length.</remarks>
[Trait(Soak.Trait, Soak.Only)]
[Collection(FaultLane.Name)]
public sealed class RandomOperationsTests(ITestOutputHelper output)
{
    private static readonly string[] Operations = ["restart", "kill", "move", "wipe", "damage", "remove"];

    [Fact]
    public async Task Nothing_acknowledged_is_lost_and_no_node_exits_unasked()
    {
        var seed = Setting("SEED") ?? Soak.Seed;
        var random = new Random(seed);
        using var nodes = new SeededNodes("start", 4, seeds: 3);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        var ledger = await Ledger.OpenAsync(nodes.All);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalMinutes < (Setting("MINUTES") ?? 5);)
        {
            var (operation, node) = (Operations[random.Next(Operations.Length)], nodes[random.Next(nodes.All.Count)]);
            output.WriteLine($"seed {seed}, {clock.Elapsed.TotalSeconds:F0} s, {ledger}: {operation} {node.Port}");
            await ledger.WriteDuringAsync(PerformAsync(nodes, node, operation), nodes.All);

            Assert.DoesNotContain(nodes.All, each => each.HasExited);
            await ledger.AwaitWholeAsync(nodes.All);
        }
    }

    private static async Task PerformAsync(SeededNodes nodes, SeededNode node, string operation)
    {
        var other = nodes.All.First(each => each != node);
        if (operation == "remove")
        {
            (await other.ClusterAsync("drain", node.Address)).Ok();
            (await other.ClusterAsync("remove", node.Address)).Ok();
        }

        if (operation is "restart" or "move")
        {
            await node.StopAsync();
        }

        node.Dispose();
        switch (operation)
        {
            case "move":
                node.Move();
                break;
            case "wipe" or "remove":
                node.Destroy();
                break;
            case "damage":
                Damage(node, "wal/assertions", "*.wal");
                Damage(node, "wal/ts", "*.wal");
                break;
        }

        await StartAsync(node);
        await Eventually.See("check", "no finding", other.PollCheckAsync,
            check => check.Output.EndsWith("all is well.\n", StringComparison.Ordinal), Deadline);
        await nodes.AwaitCopiesAsync();
    }

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable($"TREFOIL_OPERATIONS_{name}") is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
