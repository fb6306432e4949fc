using System.Text.Json;
using Trefoil.Cli;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Unit.TimeSeries.Prometheus;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Takes shards of a running cluster through ReadOnly, Offline and Active. Database <c>k</c> has <c>load</c>.</summary>
internal static class ShardStateSteps
{
    // A refused write must not fix the type of its new field.
    private const string RefusedPoint = "load,writer=9 n=9i,added=true 9";
    private const string Point = "load,writer=9 n=9i,added=1i 9";
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    /// <summary>The file has made the shard of <c>load</c> ReadOnly, and gives the first node a tag.</summary>
    public static async Task FollowTheFileAsync(PointCluster cluster, int shard)
    {
        var (port, client) = (cluster.Nodes[0].Port, cluster.Clients[0]);
        await SeeAsync("ReadOnly", isThere: true);
        await RefusesAsync(cluster.Clients[1], "ReadOnly");
        await RefusesAsync(client, "ReadOnly");
        await client.MustWriteAsync("k", "other n=1i 1");
        await client.RowsAsync("DROP MEASUREMENT other", "k");
        Assert.Contains("rack=r1", await RunAsync(port, "ts", "shards"), StringComparison.Ordinal);
        Assert.Matches(@"node0 +127.0.0.1:\d+ +rack=r1", await RunAsync(port, "cluster", "status"));
        using var status = JsonDocument.Parse(await RunAsync(port, "cluster", "status", "-o", "json"));
        Assert.Equal("r1", status.RootElement.GetProperty("shards")[0].GetProperty("tags").GetProperty("rack").GetString());
        Assert.Equal(shard, status.RootElement.GetProperty("read_only_shards")[0].GetInt32());
        Assert.Contains("cluster file", await RunAsync(port, "ts", "set-shards", "active", "0"), StringComparison.Ordinal);
        var (connection, _) = await RespConnection.ConnectAsync(
            new HostPort("127.0.0.1", port), Within, TimeProvider.System, CancellationToken.None);
        await using (connection)
        {
            var tags = (await connection!.SendAsync("CLUSTER", "SHARDS")).Items!.Select(each => each.Items![3].Items![0].Items!)
                .Single(node => node[^2].Text == "tags")[^1];
            Assert.Equal(["rack", "r1"], tags.Items!.Select(item => item.Text));
        }

        cluster.Edit("read_only_shards", "offline_shards");
        await SeeAsync("Offline", isThere: true);
        await RefusesAsync(client, "Offline");
        Assert.Contains("shards-offline", await RunAsync(port, "cluster", "check"), StringComparison.Ordinal);

        cluster.Edit($"offline_shards = [{shard}]", "");
        await SeeAsync("Offline", isThere: false);
        await client.MustWriteAsync("k", Point);

        Task SeeAsync(string state, bool isThere) => Eventually.See(
            "the file was edited", $"{state}: {isThere}", () => RunAsync(port, "ts", "shards"),
            text => text.Contains("Active", StringComparison.Ordinal) && text.Contains(state, StringComparison.Ordinal) == isThere, Within);
    }

    /// <summary>The client is of another node than the command, which returns when all nodes have the state.</summary>
    public static async Task SetByCommandAsync(int port, InfluxClient client, int shards)
    {
        Assert.Contains($"no shard {shards}", await RunAsync(port, "ts", "set-shards", "offline", $"{shards}"), StringComparison.Ordinal);
        foreach (var state in new[] { "ReadOnly", "Offline" })
        {
            Assert.EndsWith($"to {state}\n", await RunAsync(port, "ts", "set-shards", state, $"0-{shards - 1}"), StringComparison.Ordinal);
            Assert.Contains(state, await RunAsync(port, "ts", "shards"), StringComparison.Ordinal);
            await RefusesAsync(client, state);
        }

        // All at once, and none undoes another.
        string[] parts = ["0", "1", "2", $"3-{shards - 1}"];
        await Task.WhenAll(parts.Select(part => RunAsync(port, "ts", "set-shards", "active", part)));
        Assert.DoesNotContain("Offline", await RunAsync(port, "ts", "shards"), StringComparison.Ordinal);
        await client.MustWriteAsync("k", Point);
    }

    private static async Task RefusesAsync(InfluxClient client, string state)
    {
        var (status, body) = await client.WriteAsync("k", RefusedPoint, "&consistency=any");
        Assert.Equal(503, status);
        Assert.Contains($"is {state}", body, StringComparison.Ordinal);
        var sample = Remote.Series("__name__=load|writer=9", (9, 9));
        Assert.Matches($"^503 .*is {state}", await Remote.WriteAsync(client.Http, "k", sample));
        Assert.Matches(
            state == "Offline" ? "^422 .*is offline" : "^$", await Remote.ReadAsync(client.Http, "k", Remote.Select("__name__=load")));
        foreach (var deletion in new[] { "DELETE FROM load", "DROP SERIES FROM /lo/", "DROP MEASUREMENT load", "DROP DATABASE k" })
        {
            Assert.Contains($"is {state}, so nothing was deleted", await client.QueryAsync(deletion, "k"), StringComparison.Ordinal);
        }

        Assert.Contains(
            state == "Offline" ? "is offline" : "\"values\"", await client.QueryAsync("SELECT count(n) FROM load", "k"), StringComparison.Ordinal);
        Assert.Contains(
            $"is {state}", await client.QueryAsync("SELECT count(n) AS n INTO load FROM load", "k"), StringComparison.OrdinalIgnoreCase);
        Assert.Empty(await client.RowsAsync("SELECT n FROM load WHERE writer = '9'", "k", local: true));
    }

    private static async Task<string> RunAsync(int port, params string[] arguments)
    {
        using var output = new StringWriter { NewLine = "\n" };
        await CommandLine.RunAsync([.. arguments, "--node", $"127.0.0.1:{port}"], output, output);
        return output.ToString();
    }
}
