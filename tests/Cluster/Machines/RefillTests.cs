using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.TimeSeries;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>A node is wiped and restarted at its address, and regains its claims and points.</summary>
public sealed class RefillTests
{
    private const int Series = 40;
    private const long StepNs = 300_000_000_000;

    /// <summary>A point every five minutes, for 60 days in the soak and otherwise for 10.</summary>
    private static readonly int Rows = Soak.IsOn ? 17_280 : 2880;

    private static readonly int Claims = Soak.IsOn ? 200_000 : 10_000;

    [Fact]
    public async Task A_copy_survives_the_death_of_a_source_and_of_its_receiver()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        await WriteAsync(nodes[0]);
        var (source, wiped) = (nodes[0], nodes[2]);

        wiped.Destroy();
        await StartAsync(wiped);
        await wiped.LogsAsync("records came");
        source.Dispose();
        wiped.Dispose();

        // The new node may not be a voter yet, and then Raft has no majority without the source.
        await StartAsync(source, wiped);

        await Eventually.See("the copy", "it serves all ranges", nodes[1].TopologyAsync, topology =>
            topology.Machines.Count == 3
            && topology.Ranges.Ranges.Concat(topology.TimeSeries.Ranges).All(range => range.Serving == 3), Deadline);
        await wiped.StopAsync();
        source.Dispose();
        nodes[1].Dispose();
        await StartAsync(wiped);
        Assert.Contains($" {Claims} claims and", wiped.Log, StringComparison.Ordinal);
        await Eventually.See("the points", "all but the deleted series", () =>
            GetAsync($"{wiped.Influx}/query?db=d&local=true&q=SELECT+count(v)+FROM+m"),
            answer => answer.Body.Contains($",{(Series - 1) * Rows}]", StringComparison.Ordinal), Deadline);
    }

    [Fact]
    public async Task A_wiped_node_of_a_static_cluster_regains_its_points()
    {
        using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3, "Quorum");
        foreach (var batch in PointBatches())
        {
            await cluster.Clients[0].MustWriteAsync("k", batch);
        }

        await cluster.Nodes[2].KillAsync();
        Directory.Delete(cluster.Nodes[2].DataDirectory, recursive: true);
        await cluster.Nodes[2].StartAsync();

        await Eventually.See(
            "the copy", "the same digests on all nodes", () => cluster.DigestsAsync(long.MaxValue >> 16),
            digests => !digests.Contains('\n'), Deadline);
        var row = Assert.Single(await cluster.Clients[2].RowsAsync("SELECT count(v) FROM m", "k", local: true));
        Assert.Equal(Series * Rows, row[1].GetInt32());
    }

    private static IEnumerable<string> PointBatches() => Enumerable.Range(0, Series * Rows)
        .Select(n => $"m,host={n % Series} v={n % 97} {n / Series * StepNs}").Chunk(5000)
            .Select(lines => string.Join('\n', lines));

    private static async Task WriteAsync(SeededNode node)
    {
        await Eventually.See("the database", "200", () => node.QueryAsync("CREATE DATABASE d"),
            answer => answer.Status == 200, Deadline);
        foreach (var batch in PointBatches())
        {
            await PostAllAsync($"{node.Influx}/write?db=d&consistency=all", batch, 204);
        }

        Assert.Equal(200, (await node.QueryAsync("DELETE FROM m WHERE host = '7'")).Status);
        var claims = Enumerable.Range(0, Claims).Select(n =>
            $$"""{"subject":"s/{{n % 1000}}","predicate":"p","object":{"type":"Text","value":"{{n}}"},"""
            + "\"confidence\":0.5,\"sourceClass\":1}");
        foreach (var batch in claims.Chunk(5000))
        {
            await PostAllAsync($"{node.Api}/v1/assertions:batch?ack=all", string.Join('\n', batch), 200);
        }

        static Task PostAllAsync(string url, string body, int status) =>
            Eventually.See(url, $"{status}", () => PostAsync(url, body), answer => answer.Status == status, Deadline);
    }
}
