using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Reads;
using Xunit;
using static Trefoil.Cluster.Reads.MachineClient;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Three default nodes. The last refuses changes while it is cut off, and misses those of the others.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class RefusedChangeTests
{
    private const string NoEffect = "nothing was changed";

    private static readonly string Floats = string.Concat(Enumerable.Range(1, 100).Select(n => $"room co2=410.5 {n}\n"));

    [Fact]
    public async Task What_was_refused_has_no_effect_and_what_was_deleted_stays_deleted()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var nodes = await ForAllAsync(cluster);
        try
        {
            await RefuseAsync(cluster, nodes);
            await MissDeletionsAsync(cluster, nodes);
            await RaceForTypesAsync(nodes);
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }
    }

    private static async Task RefuseAsync(NetworkCluster cluster, MachineClient[] nodes)
    {
        var (healthy, cutOff) = (nodes[0], nodes[2]);
        await AwaitCompleteAsync(() => cutOff.QueryAsync("CREATE DATABASE kept"));
        Assert.True(await cutOff.WriteAsync("known v=1 1"));
        await cluster.Lab.CutAsync([3], [1, 2]);

        var refusals = await Task.WhenAll(
            PostAsync(cutOff, "/write?db=d", "room co2=400i 0"),
            PostAsync(cutOff, "/query?q=DROP+DATABASE+kept", ""),
            PostAsync(cutOff, "/write?db=d", "known v=1 2"));
        await AwaitCompleteAsync(() => healthy.QueryAsync("CREATE DATABASE kept"));
        Assert.Equal("", await PostAsync(healthy, "/write?db=d", Floats));
        Assert.Equal("", await PostAsync(healthy, "/write?db=kept", Floats));
        await HealAsync(cluster, cutOff);

        foreach (var node in nodes)
        {
            var floats = await ReadAsync(node, "SELECT count(co2) FROM room");
            var kept = await ReadAsync(node, "SELECT count(co2) FROM kept..room");
            Assert.Multiple(() => Assert.Contains("[[0,100]]", floats), () => Assert.Contains("[[0,100]]", kept));
        }

        Assert.All(refusals[..2], refusal => Assert.Contains(NoEffect, refusal));
        Assert.Contains("the outcome is unknown", refusals[2]);
    }

    private static async Task MissDeletionsAsync(NetworkCluster cluster, MachineClient[] nodes)
    {
        var (healthy, cutOff) = (nodes[0], nodes[2]);
        await AwaitCompleteAsync(() => cutOff.QueryAsync("CREATE DATABASE gone"));
        Assert.Equal("", await PostAsync(cutOff, "/write?db=gone", Floats));
        await cluster.Lab.CutAsync([3], [1, 2]);

        await AwaitCompleteAsync(() => healthy.QueryAsync(
            "DROP DATABASE gone; DELETE FROM room WHERE time > 40; CREATE USER ann WITH PASSWORD 'secret'"));
        await ManyDeletions.MakeAsync((target, body) => PostAsync(healthy, target, body));
        var meanwhile = await Task.WhenAll(
            cutOff.QueryAsync("SHOW DATABASES", "&stale=true"), cutOff.QueryAsync("DROP USER ann"));
        var unknown = await Task.WhenAll(
            PostAsync(cutOff, "/write?db=filler1", "m v=1 1"),
            PostAsync(cutOff, "/query?db=filler1&q=SELECT+v+FROM+m", ""),
            PostAsync(cutOff, "/api/v2/buckets", """{"name": "filler1/p"}"""));
        Assert.All(unknown, refusal => Assert.Contains("a majority of the nodes cannot be reached", refusal));
        await HealAsync(cluster, cutOff);

        foreach (var node in nodes)
        {
            Assert.DoesNotContain("gone", await ReadAsync(node, "SHOW DATABASES"));
            var count = await ReadAsync(node, "SELECT count(co2) FROM room");
            if (!count.Contains("[[0,40]]", StringComparison.Ordinal))
            {
                Assert.Fail($"{node.Influx} answered {count}The nodes' own copies:\n{await CopiesAsync(nodes)}");
            }
        }

        Assert.Contains("[[0,40]]", (await cutOff.QueryAsync("SELECT count(co2) FROM room", "&local=true")).Body);
        Assert.True(meanwhile[0].IsMarked);
        Assert.Contains(NoEffect, meanwhile[1].Body);
    }

    /// <summary>Tells lost points from a wrong read.</summary>
    private static async Task<string> CopiesAsync(MachineClient[] nodes) => string.Join('\n', await Task.WhenAll(
        nodes.Select(node => node.QueryAsync("SELECT count(co2) FROM room; SHOW SERIES; SHOW FIELD KEYS", "&local=true"))));

    /// <summary>The CREATE succeeds only once the node has exchanged its schema with the others.</summary>
    private static async Task HealAsync(NetworkCluster cluster, MachineClient cutOff)
    {
        await cluster.Lab.HealAsync();
        await AwaitCompleteAsync(() => cutOff.QueryAsync("CREATE DATABASE d"));
        await AwaitCompleteAsync(() => cutOff.QueryAsync("SELECT * FROM known"));
    }

    /// <summary>Each node offers another type for a new field, and exactly one wins.</summary>
    private static Task RaceForTypesAsync(MachineClient[] nodes) => Task.WhenAll(Enumerable.Range(0, 20).Select(async n =>
    {
        string[] values = ["1", "1i", "true"];
        var replies = await Task.WhenAll(
            nodes.Select((node, i) => node.SendAsync($"{node.Influx}/write?db=d", $"race{n} v={values[i]} {i}")));
        Assert.Equal([204, 400, 400], replies.Select(reply => reply.Status).Order());
        Assert.Contains("[[0,1]]", await ReadAsync(nodes[n % 3], $"SELECT count(*) FROM race{n}"));
    }));

    private static async Task<string> PostAsync(MachineClient node, string target, string body) =>
        (await node.SendAsync(node.Influx + target, body)).Body;

    private static async Task<string> ReadAsync(MachineClient node, string statement) => (await Eventually.See(
        statement, "an unmarked answer", () => node.QueryAsync(statement),
        reply => reply is { Status: 200, IsMarked: false }, TestCluster.DefaultDeadline)).Body;
}
