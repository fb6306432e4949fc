using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Standby;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The last release stores a lone node's points without shards or versions, and this one gives them both.</summary>
[Interop]
public sealed class LoneUpgradeTests
{
    [Fact]
    public async Task A_lone_node_is_upgraded_and_rolled_back_and_then_gets_a_standby()
    {
        var old = Release.LastBuilt().Program;
        await using var east = new Region(await Site.StartLoneAsync(old));
        await using var west = new Region(await Site.StartAsync(1));
        await east.Site.QueryAsync("CREATE DATABASE d");
        await WriteAsync(turn: 1, expected: "[0,2,2]");
        await east.Archive().SaysAsync("is complete");
        Assert.Contains("Upgrade that node", (await west.Follow(east).EndAsync()).Error, StringComparison.Ordinal);
        (await east.Archiver!.TerminateAsync()).Ok();

        foreach (var (program, turn, expected) in new[]
        {
            (Tool.Trefoil, 2, "[0,3,5]"), (old, 3, "[0,4,9]"), (Tool.Trefoil, 4, "[0,5,14]"),
        })
        {
            var node = east.Site.Running.Single();
            await node.StopAsync();
            node.Program = program;
            node.Start();
            await WriteAsync(turn, expected);
        }

        east.Archive();
        (await east.BackupAsync("create")).Ok();
        await west.Follow(east).SaysAsync("Following");
        await AssertTotalAsync(west.Site, "[0,5,14]");

        // Each turn adds a point, and overwrites one that the other release has stored.
        async Task WriteAsync(int turn, string expected)
        {
            await east.Site.InsistAsync("/write?db=d", $"m,turn={turn} v={turn} {turn}\nm,turn=any v={turn} 1");
            await AssertTotalAsync(east.Site, expected);
        }
    }

    private static async Task AssertTotalAsync(Site site, string countAndSum) => Assert.Contains(
        countAndSum, (await site.QueryAsync("SELECT count(v), sum(v) FROM m")).Body, StringComparison.Ordinal);
}
