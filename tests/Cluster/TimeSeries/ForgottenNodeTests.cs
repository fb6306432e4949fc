using Trefoil.Assertions.Rpc;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Cluster;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>A machine is replaced, and starts again after the cluster has forgotten a drop that it missed.</summary>
public sealed class ForgottenNodeTests
{
    private const string Query = "CREATE CONTINUOUS QUERY gone ON d BEGIN SELECT max(v) INTO n FROM m GROUP BY time(1h) END";

    /// <summary>Both clusters wait for minutes, so they do it together.</summary>
    [Fact]
    public Task It_brings_nothing_back_and_is_refilled_when_it_joins_again() =>
        Task.WhenAll(InManagedClusterAsync(), InStaticClusterAsync());

    private static async Task InStaticClusterAsync()
    {
        using var cluster = await PointCluster.StartAsync(2, copies: 2, "asynchronous");
        var (member, old) = (cluster.Nodes[0], cluster.Nodes[1]);
        var client = cluster.Clients[0];
        await client.QueryAsync("CREATE DATABASE gone");
        Assert.Equal(204, (await client.WriteAsync("k", "m v=1 1\nm v=2 2", "&consistency=all")).Status);
        await Task.WhenAll(member.StopAsync(), old.StopAsync());

        var both = cluster.Text;
        var first = both[..both.IndexOf("\nshards =", StringComparison.Ordinal)].Replace("factor = 2", "factor = 1");
        cluster.Text = $"{first}\nshards = [{string.Join(", ", Enumerable.Range(0, 12))}]\n";
        await member.StartAsync();
        await client.QueryAsync("DROP DATABASE gone; DELETE FROM m WHERE time = 2", "k");
        await ManyDeletions.MakeAsync(async (target, body) => (await client.SendAsync("POST", target, body)).Body);
        await ManyDeletions.AwaitForgottenAsync(cluster.RpcOf(0));
        await member.StopAsync();

        cluster.Text = both;
        await member.StartAsync();
        await old.StartAsync();
        await Eventually.See(
            "the old node", "a refusal", () => cluster.Clients[1].SendAsync("GET", "/query?q=SHOW+DATABASES"),
            answer => answer.Body.Contains("points are outdated"), Deadline);
        await old.StopAsync();
        foreach (var folder in (string[])["db", "wal"])
        {
            Directory.Delete(Path.Combine(old.DataDirectory, folder, "ts"), recursive: true);
        }

        await old.StartAsync();
        await old.StopAsync();
        await old.StartAsync();
        await Eventually.See(
            "the refill", "one point", () => cluster.Clients[1].QueryAsync("SELECT sum(v) FROM m", "k", "&local=true"),
            answer => answer.Contains(",1]]"), Deadline);
        Assert.DoesNotContain("gone", await client.QueryAsync("SHOW DATABASES"));
    }

    private static async Task InManagedClusterAsync()
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3);
        var (member, old) = (nodes[0], nodes[2]);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        await RunAsync(old, $"CREATE DATABASE d; CREATE DATABASE gone; {Query}");
        var points = string.Concat(Enumerable.Range(1, 100).Select(n => $"m,s={n} v=1 {n}\n"));
        Assert.Equal(204, (await PostAsync($"{old.Influx}/write?db=d&consistency=all", points)).Status);
        var ids = (await member.TopologyAsync()).Machines.ToDictionary(node => node.Endpoints.RespPort, node => node.Id);

        await old.StopAsync();
        await Eventually.See(
            "forget", "success", () => member.ClusterAsync("forget", old.Address, "--yes"),
            run => run.ExitCode == 0, Deadline);
        await RunAsync(member, "DROP DATABASE gone; DROP CONTINUOUS QUERY gone ON d; DELETE FROM m WHERE time > 40");
        await ManyDeletions.MakeAsync(async (target, body) => (await PostAsync(member.Influx + target, body)).Body);
        await AssertTakesDataAsync(true, member, caller: $"{ids[nodes[1].Port]}");
        await AssertTakesDataAsync(true, member, caller: OutsideCalls.Caller);
        await AssertTakesDataAsync(false, member, caller: $"{ids[old.Port]}");
        await AssertTakesDataAsync(false, member, caller: "");
        await ManyDeletions.AwaitForgottenAsync(member.Rpc);

        old.Start();
        await old.LogsAsync("removed from the cluster");
        await AssertDeletedAsync(member);

        await old.StopAsync();
        old.Start();
        await old.LogsAsync("the other nodes now fill an empty one");
        await nodes.AwaitCopiesAsync();
        await Task.WhenAll(nodes.All.Select(AssertDeletedAsync));
        var aside = Assert.Single(Directory.GetDirectories(Path.Combine(old.Data, "damaged")));
        Assert.Equal(["db", "hints", "wal"], Directory.GetDirectories(aside).Select(Path.GetFileName).Order());
    }

    private static async Task AssertDeletedAsync(SeededNode node)
    {
        Assert.DoesNotContain("gone", await RunAsync(node, "SHOW DATABASES; SHOW CONTINUOUS QUERIES"));
        Assert.Contains(",40]]", await RunAsync(node, "SELECT count(v) FROM m"));
    }

    private static async Task<string> RunAsync(SeededNode node, string statements) => (await Eventually.See(
        statements, "a complete answer", () => node.QueryAsync(statements),
        answer => answer.Status == 200 && !answer.Body.Contains("error") && !answer.Body.Contains("warning"), Deadline)).Body;

    private static async Task AssertTakesDataAsync(bool expected, SeededNode node, string caller)
    {
        using var calls = new RpcClient(new CallProof([""], () => null), TimeProvider.System, null, () => caller);
        var schema = await calls.CallAsync(node.Rpc, PointMethods.MergeSchema, new(), Deadline, CancellationToken.None);
        var claims = await calls.CallAsync(node.Rpc, SyncMethods.StoreRecords, new(), Deadline, CancellationToken.None);
        Assert.Equal((caller, expected, expected), (caller, schema.IsOk, claims.IsOk));
    }
}
