using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Machines;

public sealed class DiskFailureTests
{
    [Fact]
    public async Task A_node_that_a_disk_failure_ended_does_not_trust_its_unsynced_keys()
    {
        using var nodes = new SeededNodes(
            "start", 1, seeds: 0, "--replication-ack", "received", "--assertions", "false", "--timeseries", "false");
        var node = nodes[0];
        await SeededNodes.StartAsync(node);
        var (mark, obstacle) = (Path.Combine(node.Data, "wal/kv/unsynced"), Path.Combine(node.Data, "topology.tmp"));
        await UntilAsync("unsynced keys count", () => File.Exists(mark));

        // A link to itself cannot be opened, and a new user makes the node save its topology.
        await UntilAsync("the file is in the way", TryObstruct);
        await using var admin = await node.ConnectAsync();
        await Record.ExceptionAsync(() => admin.SendAsync("ACL", "SETUSER", "somebody", "on"));
        await UntilAsync("the node has ended", () => node.HasExited);
        node.Dispose();
        File.Delete(obstacle);
        await SeededNodes.StartAsync(node);

        Assert.Contains("does not count in elections", node.Log, StringComparison.Ordinal);

        bool TryObstruct() => Record.Exception(() => File.CreateSymbolicLink(obstacle, obstacle)) is null;
    }

    private static Task<bool> UntilAsync(string phase, Func<bool> condition) =>
        Eventually.See(phase, "true", () => Task.FromResult(condition()), isSo => isSo, SeededNodes.Deadline);
}
