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
        using MachineClient healthy = nodes[0], second = nodes[1], cutOff = nodes[2];
        await AwaitCompleteAsync(() => healthy.QueryAsync("CREATE DATABASE kept; CREATE DATABASE gone"));
        Assert.Equal("", await PostAsync(cutOff, "/write?db=gone", Floats));
        Assert.True(await cutOff.WriteAsync("old v=1 1\nold v=1 2"));

        await cluster.Lab.CutAsync([3], [1, 2]);
        var refusals = await Task.WhenAll(
            PostAsync(cutOff, "/write?db=d", "room co2=400i 0"),
            PostAsync(cutOff, "/query?q=DROP+DATABASE+kept", ""),
            PostAsync(cutOff, "/write?db=d", "old v=1 2"));
        await AwaitCompleteAsync(() => healthy.QueryAsync(
            "CREATE DATABASE kept; DROP DATABASE gone; DELETE FROM old WHERE time = 1; CREATE USER ann WITH PASSWORD 'secret'"));
        Assert.Equal(
            "", await PostAsync(healthy, "/write?db=d", Floats) + await PostAsync(healthy, "/write?db=kept", Floats));
        await ManyDeletions.MakeAsync((target, body) => PostAsync(healthy, target, body));
        var meanwhile = await Task.WhenAll(cutOff.QueryAsync("SHOW DATABASES"), cutOff.QueryAsync("DROP USER ann"));

        await cluster.Lab.HealAsync();
        foreach (var node in (MachineClient[])[cutOff, healthy, second])
        {
            var answers = await Task.WhenAll(
                ReadAsync(node, "SELECT count(v) FROM old"), ReadAsync(node, "SELECT count(co2) FROM room"));
            var (kept, databases) =
                (await ReadAsync(node, "SELECT count(co2) FROM kept..room"), await ReadAsync(node, "SHOW DATABASES"));
            Assert.Multiple(
                () => Assert.Contains("[[0,1]]", answers[0]),
                () => Assert.Contains("[[0,100]]", answers[1]),
                () => Assert.Contains("[[0,100]]", kept),
                () => Assert.DoesNotContain("gone", databases),
                () => Assert.Contains(NoEffect, refusals[0]),
                () => Assert.Contains(NoEffect, refusals[1]),
                () => Assert.Contains("the outcome is unknown", refusals[2]),
                () => Assert.True(meanwhile[0].IsMarked),
                () => Assert.Contains(NoEffect, meanwhile[1].Body));
        }

        await RaceForTypesAsync(nodes);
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
