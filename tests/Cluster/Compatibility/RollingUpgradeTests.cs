using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>Runs against the build of the last release. One node is rolled back, and in the soak all three.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
[Collection(FaultLane.Name)]
public sealed class RollingUpgradeTests
{
    [Fact]
    public async Task An_upgrade_a_rollback_and_a_final_upgrade_under_load_lose_nothing()
    {
        var last = Release.LastBuilt();
        var release = last.Program;
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(node => node.Program = release);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();

        (await nodes[0].InfluxAsync("CREATE DATABASE d")).Ok();
        var schema = new UpgradedSchema(nodes.All);
        await schema.PrepareAsync();
        await using var redis = await WriteLedger.ConnectAsync(nodes.All);
        var ledger = new WriteLedger(redis.GetDatabase());

        var rolledBack = Soak.Times(1, 3);
        foreach (var (program, count) in new[] { (Tool.Trefoil, rolledBack), (release, rolledBack), (Tool.Trefoil, 3) })
        {
            foreach (var node in nodes.All.Take(count))
            {
                await ReplaceAsync(node, program);
                var isUpgraded = nodes.All.TrueForAll(each => each.Program == Tool.Trefoil);
                var isAtNewestLevel = last.Level == Sharding.FeatureLevel.Newest;
                Assert.Equal(isUpgraded || isAtNewestLevel ? 0 : 1, (await UpgradeAsync("--dry-run")).ExitCode);
            }
        }

        Assert.Equal($"{last.Level}", await nodes[0].InfoAsync("cluster", "cluster_feature_level"));
        var upgrade = UpgradeAsync();
        await schema.WriteDuringAsync(upgrade);
        Assert.EndsWith($"feature level {Sharding.FeatureLevel.Newest}\n", (await upgrade).Ok().Output);
        await ReplaceAsync(nodes[0], Tool.Trefoil);
        await schema.AssertKeptAsync();

        Task<ToolResult> UpgradeAsync(params string[] flags) => nodes[0].ClusterAsync(["upgrade", .. flags]);

        async Task ReplaceAsync(SeededNode node, string program)
        {
            using var stop = new CancellationTokenSource();
            var (writing, enough) = (ledger.RunAsync(nodes.All, stop.Token), ledger.Fewest + 5);
            await Eventually.See("load", "writes", () => Task.FromResult(ledger), _ => ledger.Fewest >= enough, Deadline);
            if (program == release)
            {
                await RewriteEverySettingAsync(node);
            }

            await node.StopAsync();
            node.Program = program;
            await StartAsync(node);
            await nodes.ShardsAsync(1);
            await stop.CancelAsync();
            await writing;
            await Task.WhenAll(nodes.All.Select(each =>
                Eventually.Equals($"node {each.Port}", "", () => ledger.ProblemAsync(each), Deadline)));
        }
    }

    /// <summary>The last release must start on what CONFIG REWRITE stored, whatever was set.</summary>
    private static async Task RewriteEverySettingAsync(SeededNode node)
    {
        await using var local = await node.ConnectLocalAsync();
        foreach (var setting in (await local.SendAsync("CONFIG", "GET", "*")).Items!.Chunk(2))
        {
            await local.SendAsync("CONFIG", "SET", setting[0].Text!, setting[1].Text!); // Read-only ones may refuse.
        }

        Assert.Equal("OK", (await local.SendAsync("CONFIG", "REWRITE")).Text);
    }
}
