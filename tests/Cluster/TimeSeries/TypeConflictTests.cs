using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>The two nodes of a static cluster accept two types for a field, each while the other is down.</summary>
public sealed class TypeConflictTests
{
    private const string Totals = "SELECT count(co2), sum(co2::float), sum(co2::integer), count(state::string), "
        + "count(state::boolean), count(other) FROM room";

    [Theory]
    [InlineData(1)] // Half of the points exist only as hints.
    [InlineData(2)]
    public async Task The_values_that_lose_stay_readable_and_the_check_reports_them(int copies)
    {
        using var cluster = await PointCluster.StartAsync(2, copies, "asynchronous");
        await cluster.Nodes[1].KillAsync();
        await cluster.Clients[0].MustWriteAsync("k", Points("co2=400i,state=true,other=1 1"));
        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[1].StartAsync();
        var floats = Points("co2=410.5,state=\"open\",other=1 2") + Points("other=true 5");
        Assert.Contains("dropped=20", (await cluster.Clients[1].WriteAsync("k", floats)).Body);
        await cluster.Nodes[0].StartAsync();

        await AwaitAllValuesAsync(cluster);
        Assert.Matches(@"type-conflict.*'co2 \(conflicting float\)' of k.autogen.room", await CheckAsync(cluster));
        Assert.Equal(400, (await cluster.Clients[1].WriteAsync("k", "room co2=1.5 3", "&consistency=all")).Status);

        await cluster.Nodes[0].StopAsync();
        await cluster.Nodes[1].KillAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        await AwaitAllValuesAsync(cluster);

        await cluster.Clients[0].RowsAsync("SELECT co2::float INTO copy FROM room GROUP BY *; DROP MEASUREMENT room", "k");
        await Eventually.Equals(
            "the copy", "[0,16210]", () => FirstRowAsync(cluster.Clients[1], "SELECT sum(co2) FROM copy"),
            TestCluster.DefaultDeadline);
        Assert.DoesNotContain("type-conflict", await CheckAsync(cluster));
    }

    private static string Points(string rest) => string.Concat(Enumerable.Range(0, 20).Select(n => $"room,s={n} {rest}\n"));

    private static Task AwaitAllValuesAsync(PointCluster cluster) => Task.WhenAll(cluster.Clients.Select(client => Eventually.Equals(
        "the totals", "[0,40,16210,16200,20,20,40]", () => FirstRowAsync(client, Totals), TestCluster.DefaultDeadline)));

    private static async Task<string> FirstRowAsync(InfluxClient client, string query) =>
        $"{(await client.RowsAsync(query, "k")).SingleOrDefault()}";

    private static async Task<string> CheckAsync(PointCluster cluster) =>
        (await Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{cluster.Nodes[0].Port}")).Output;
}
