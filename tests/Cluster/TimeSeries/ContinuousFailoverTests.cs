using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>A continuous query on three real nodes.</summary>
[Trait(Soak.Trait, "yes")]
public sealed class ContinuousFailoverTests
{
    private const long SecondNs = 1_000_000_000;
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task No_interval_is_lost_when_the_runner_is_killed_or_the_whole_cluster_restarts()
    {
        using var cluster = await PointCluster.StartAsync(3, 3, "Quorum");
        await cluster.Clients[0].QueryAsync(
            "CREATE CONTINUOUS QUERY q ON k BEGIN SELECT count(v), sum(v) INTO o FROM m GROUP BY time(1s), h END", "k");

        // The points lie in the future, so that every second has some however long a step takes.
        var firstNs = (TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() + 5) * SecondNs;
        var points = Enumerable.Range(0, 12_000).Select(i => $"m,h={i % 5} v={i}i {firstNs + (i * SecondNs / 20)}");
        var written = await cluster.Clients[0].WriteAsync("k", string.Join('\n', points), "&consistency=all");
        Assert.Equal(204, written.Status);
        var (doneNs, runner) = await AwaitProgressAsync(cluster.Clients[0], firstNs + (2 * SecondNs));
        var runs = await Task.WhenAll(cluster.Clients.Select(client => client.SendAsync("GET", "/metrics")));
        Assert.Equal(2, runs.Count(each => each.Body.Contains("continuous_runs_total 0\n", StringComparison.Ordinal)));

        await cluster.Nodes[runner].KillAsync();
        var survivor = cluster.Clients[(runner + 1) % 3];
        (doneNs, var successor) = await AwaitProgressAsync(survivor, NowNs() + SecondNs);
        Assert.NotEqual(runner, successor);
        await AssertCompleteAsync(survivor, firstNs, doneNs);

        await Task.WhenAll(cluster.Nodes.Where((_, node) => node != runner).Select(node => node.KillAsync()));
        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        (doneNs, _) = await AwaitProgressAsync(cluster.Clients[runner], NowNs() + SecondNs);
        await AssertCompleteAsync(survivor, firstNs, doneNs);
    }

    private static long NowNs() => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;

    private static Task<(long DoneNs, int Node)> AwaitProgressAsync(InfluxClient client, long toNs) => Eventually.See(
        "running", $"progress up to {toNs}",
        async () => await client.RowsAsync("SHOW CONTINUOUS QUERIES STATUS", "k") is [var row]
            && row[4].ValueKind == JsonValueKind.String
            ? (DoneNs: row[1].GetDateTimeOffset().ToUnixTimeSeconds() * SecondNs, Node: row[4].GetString()![^1] - '0')
            : default,
        status => status.DoneNs >= toNs, Within);

    private static async Task AssertCompleteAsync(InfluxClient client, long fromNs, long toNs)
    {
        var range = $"WHERE time >= {fromNs} AND time < {toNs}";
        var expected = await client.QueryAsync($"SELECT count(v), sum(v) FROM m {range} GROUP BY time(1s), h", "k");
        await Eventually.Equals(
            "comparing", expected.Replace("\"name\":\"m\"", "\"name\":\"o\"", StringComparison.Ordinal),
            () => client.QueryAsync($"SELECT * FROM o {range} GROUP BY h", "k"), Within);
    }
}
