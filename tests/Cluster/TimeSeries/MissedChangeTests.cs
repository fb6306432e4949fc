using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>A node takes a request before it has learned what the others have just acknowledged.</summary>
public sealed class MissedChangeTests
{
    /// <summary>A restart puts a node's hybrid clock up to ten seconds ahead.</summary>
    [Fact]
    public async Task A_deletion_in_a_static_cluster_covers_the_writes_of_a_node_whose_clock_is_ahead()
    {
        using var cluster = await PointCluster.StartAsync(2, copies: 1, "asynchronous", "\"ByMeasurement\"");
        var names = Enumerable.Range(0, 8).Select(n => $"m{n}").ToList();
        await cluster.Clients[1].MustWriteAsync("k", string.Concat(names.Select(name => $"{name} v=1 1\n")));
        await cluster.Nodes[1].KillAsync();
        await cluster.Nodes[1].StartAsync();

        foreach (var name in names)
        {
            await cluster.Clients[1].MustWriteAsync("k", $"{name} v=1 2");
            await cluster.Clients[0].RowsAsync($"DELETE FROM {name} WHERE time < 5", "k");

            Assert.Empty(await cluster.Clients[1].RowsAsync($"SELECT v FROM {name}", "k"));
        }
    }

    [Fact]
    public async Task A_write_that_waited_at_a_paused_node_follows_the_changes_before_it()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        await RunAsync(nodes[0], "CREATE DATABASE d");
        foreach (var round in Enumerable.Range(0, 3))
        {
            await WriteAsync(nodes[2], "m v=1 1");
            await nodes[2].SignalAsync("-STOP");
            await RunAsync(nodes[0], $"CREATE RETENTION POLICY p{round} ON d DURATION INF REPLICATION 3 DEFAULT");
            var write = WriteAsync(nodes[2], "m v=7 2");
            await nodes[2].SignalAsync("-CONT");
            await write;

            Assert.Contains(",7]]", await RunAsync(nodes[1], "SELECT sum(v) FROM m"));
        }
    }

    private static async Task WriteAsync(SeededNode node, string point) => await Eventually.See(
        point, "204", () => PostAsync($"{node.Influx}/write?db=d", point), answer => answer.Status == 204, Deadline);

    private static async Task<string> RunAsync(SeededNode node, string statement) => (await Eventually.See(
        statement, "a complete answer", () => node.QueryAsync(statement),
        answer => !answer.Body.Contains("error") && !answer.Body.Contains("warning"), Deadline)).Body;
}
