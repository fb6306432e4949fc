using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Backup;

[Interop]
public sealed class FullTargetTests
{
    [Theory]
    [InlineData("keys")]
    [InlineData("claims")]
    [InlineData("points")]
    public async Task A_restore_onto_a_full_disk_is_refused_and_resumes_when_there_is_room(string model)
    {
        using var repository = new TestRepository();
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        var node = nodes[0];
        await StartAsync(node);
        (await node.InfluxAsync("CREATE DATABASE d")).Ok();
        Assert.Matches("^(OK|201|204)$", await (model switch
        {
            "keys" => node.RedisAsync("SET", "a", "1"),
            "claims" => node.ClaimAsync("a/b"),
            _ => SeededNode.StatusAsync($"{node.Influx}/write?db=d", "-d", "m v=1"),
        }));
        (await Tool.TrefoilAsync("backup", "create", "--to", repository.Location, "--node", node.Address)).Ok();
        node.Destroy();

        var refused = await RestoreAsync("--disk-reserve", $"{new DriveInfo(repository.Folder).TotalSize}");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("disk is full", refused.Error, StringComparison.Ordinal);
        await node.StopAsync();

        Assert.Contains("the digests match", (await RestoreAsync()).Ok().Output, StringComparison.Ordinal);

        async Task<ToolResult> RestoreAsync(params string[] flags)
        {
            node.Flags = flags;
            node.Start();
            await node.LogsAsync("ready:");
            return await Tool.TrefoilAsync("backup", "restore", "--from", repository.Location, "--node", node.Address);
        }
    }
}
