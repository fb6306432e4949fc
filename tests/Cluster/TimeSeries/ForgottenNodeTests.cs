using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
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

    [Fact]
    public async Task It_brings_nothing_back_and_is_refilled_when_it_joins_again()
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
        Assert.True(await TakesSchemaAsync(member, caller: ids[nodes[1].Port]));
        Assert.False(await TakesSchemaAsync(member, caller: ids[old.Port]));
        Assert.False(await TakesSchemaAsync(member, caller: null)); // as a removed node of an older release
        var remembered = await CountRecordsAsync(member);
        Assert.True(remembered > 10_400);
        await Eventually.See(
            "the schema", "fewer deletions", () => CountRecordsAsync(member), count => count < remembered,
            TimeSpan.FromMinutes(5));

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

    private static async Task<bool> TakesSchemaAsync(SeededNode node, NodeId? caller)
    {
        using var calls =
            new RpcClient(new CallProof(""), TimeProvider.System) { Caller = caller is { } id ? () => id : null };
        return (await calls.CallAsync(node.Rpc, PointMethods.MergeSchema, new(), Deadline, CancellationToken.None)).IsOk;
    }

    private static async Task<ulong?> CountRecordsAsync(SeededNode node)
    {
        using var calls = new RpcClient(new CallProof(""), TimeProvider.System);
        var answer = await calls.CallAsync(
            node.Rpc, PointMethods.GetSchemaDigests, new() { Nodes = { 0 } }, Deadline, CancellationToken.None);
        return answer.Message?.RecordCount;
    }
}
