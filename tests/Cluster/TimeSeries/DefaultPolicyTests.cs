using System.Text.Json;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Reads;
using Xunit;
using static Trefoil.Cluster.Reads.MachineClient;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Three default nodes, whose default retention policy changes under writes and reads.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class DefaultPolicyTests
{
    [Fact]
    public async Task Each_point_is_in_one_policy_and_no_read_uses_an_old_default()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var nodes = await ForAllAsync(cluster);
        try
        {
            await RaceAsync(nodes);
            await cluster.Lab.DropCallsAsync(1, 3);
            await cluster.Lab.DropCallsAsync(2, 3);
            await ReadThroughDeafNodeAsync(nodes[0], nodes[2]);
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }
    }

    private static async Task RaceAsync(MachineClient[] nodes)
    {
        await AwaitCompleteAsync(() => nodes[0].QueryAsync("CREATE RETENTION POLICY other ON d DURATION INF REPLICATION 1"));
        var changes = ChangeAsync();
        var written = 0;

        await Task.WhenAll(nodes.Concat(nodes).Select(async node =>
        {
            while (!changes.IsCompleted)
            {
                Assert.True(await node.WriteAsync($"race v=1 {Interlocked.Increment(ref written)}"));
            }
        }));

        await changes;
        Assert.Equal(written, await CountAsync("autogen") + await CountAsync("other"));

        async Task ChangeAsync()
        {
            for (var n = 0; n < 30; n++)
            {
                var policy = n % 2 == 0 ? "other" : "autogen";
                await AwaitCompleteAsync(() => nodes[n % 3].QueryAsync($"ALTER RETENTION POLICY {policy} ON d DEFAULT"));
            }
        }

        async Task<int> CountAsync(string policy)
        {
            var reply = await AwaitCompleteAsync(() => nodes[1].QueryAsync($"SELECT count(v) FROM d.{policy}.race"));
            using var answer = JsonDocument.Parse(reply.Body);
            return answer.RootElement.GetProperty("results")[0].TryGetProperty("series", out var series)
                ? series[0].GetProperty("values")[0][1].GetInt32()
                : 0;
        }
    }

    private static async Task ReadThroughDeafNodeAsync(MachineClient healthy, MachineClient deaf)
    {
        for (var n = 1; n <= 3; n++)
        {
            var change = $"CREATE RETENTION POLICY p{n} ON d DURATION INF REPLICATION 1 DEFAULT";
            await AwaitCompleteAsync(() => healthy.QueryAsync(change));
            await Eventually.See(
                "a write", "a quorum", () => healthy.WriteAsync($"m v={n}i 0"), isDone => isDone, TestCluster.DefaultDeadline);

            var reply = await deaf.QueryAsync("SELECT sum(v) FROM m");

            Assert.True(reply.Status == 503 || reply.Body.Contains($"[[0,{n}]]"), reply.Body);
        }
    }
}
