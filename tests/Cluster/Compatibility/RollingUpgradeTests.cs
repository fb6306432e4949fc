using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>Runs against the build of a release. One node is rolled back, and in the soak all three.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
[Collection(FaultLane.Name)]
public sealed class RollingUpgradeTests
{
    [Theory]
    [MemberData(nameof(Release.BuiltVersions), MemberType = typeof(Release))]
    public async Task An_upgrade_a_rollback_and_a_final_upgrade_under_load_lose_nothing(string version)
    {
        var (release, isManaged) = (Release.Of(version).Program, Release.Of(version).Level > 1);
        Assert.SkipUnless(File.Exists(release), $"build.sh has not built release {version}");
        using var nodes = isManaged ? new SeededNodes("start", 3, seeds: 3)
            : new SeededNodes("serve", 3, seeds: 0, "--replication-mode", "quorum");
        nodes.All.ForEach(node => node.Program = release);
        await StartAsync(nodes.All);
        string[] addresses = [.. nodes.All.Select(node => $"127.0.0.1:{node.Port}")];
        if (isManaged)
        {
            await nodes.AwaitCopiesAsync();
        }
        else
        {
            (await Tool.RunAsync(release, ["cluster", "create", .. addresses, "--replicas", "2"])).Ok();
        }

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
                var isAtNewestLevel = Release.Of(version).Level == Sharding.FeatureLevel.Newest;
                Assert.Equal(isUpgraded || isAtNewestLevel ? 0 : 1, (await UpgradeAsync("--dry-run")).ExitCode);
            }
        }

        var upgrade = UpgradeAsync();
        await schema.WriteDuringAsync(upgrade);
        Assert.EndsWith("feature level 5\n", (await upgrade).Ok().Output);
        await ReplaceAsync(nodes[0], Tool.Trefoil);
        await schema.AssertKeptAsync();

        Task<ToolResult> UpgradeAsync(params string[] flags) =>
            Tool.TrefoilAsync(["cluster", "upgrade", "--node", addresses[0], .. flags]);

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

    /// <summary>An older release must start on what CONFIG REWRITE stored, whatever was set.</summary>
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
