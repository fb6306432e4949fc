using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>A schema and deletions that a release has stored, and fields that are added while the level rises.</summary>
internal sealed class UpgradedSchema(List<SeededNode> nodes)
{
    private int _added;

    public async Task PrepareAsync()
    {
        await RunAsync(nodes[0], "CREATE DATABASE dropped; CREATE RETENTION POLICY week ON d DURATION 7d REPLICATION 1");
        await Eventually.See(
            "a write", "204", () => WriteAsync(0, "typed v=1i 1\ntyped v=20i 2"), status => status == 204,
            SeededNodes.Deadline);
        await RunAsync(nodes[0], "DROP DATABASE dropped; DELETE FROM typed WHERE time = 1");
    }

    public async Task WriteDuringAsync(Task upgrade)
    {
        for (var after = 0; after < 10; after += upgrade.IsCompleted ? 1 : 0)
        {
            Assert.Equal(204, await WriteAsync(_added % nodes.Count, $"added{_added++} v=7 1"));
        }
    }

    public async Task AssertKeptAsync()
    {
        foreach (var (index, node) in nodes.Index())
        {
            Assert.DoesNotContain("dropped", await RunAsync(node, "SHOW DATABASES"));
            Assert.Contains("168h", await RunAsync(node, "SHOW RETENTION POLICIES"));
            Assert.Contains(",20]]", await RunAsync(node, "SELECT sum(v) FROM typed"));
            Assert.Equal(_added + 1, (await RunAsync(node, "SELECT v FROM /added/")).Split(",7]]").Length);
            Assert.Equal(400, await WriteAsync(index, "typed v=1.5 3"));
        }
    }

    private static async Task<string> RunAsync(SeededNode node, string statements)
    {
        var (_, body) = await node.QueryAsync(statements);
        Assert.DoesNotContain("error", body);
        return body;
    }

    private async Task<int> WriteAsync(int node, string points) =>
        (await NodeCalls.PostAsync($"{nodes[node].Influx}/write?db=d", points)).Status;
}
