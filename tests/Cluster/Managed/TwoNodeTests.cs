using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>A cluster of two acknowledges only what both nodes have.</summary>
[Interop]
public sealed class TwoNodeTests
{
    private const string Remedy = "trefoil cluster forget";

    [Fact]
    public async Task The_voter_alone_refuses_every_change_and_the_other_is_recovered_with_all_that_was_acknowledged()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 1);
        var (voter, other) = (nodes[0], nodes[1]);
        await StartAsync(voter);
        await voter.QueryAsync("CREATE DATABASE d");
        var written = await WriteWhileAsync(voter, async () =>
        {
            await StartAsync(other);
            await nodes.AwaitCopiesAsync();
        });
        Assert.Equal("OK", await voter.CallAsync("ACL", "SETUSER", "ann", "on", ">secret"));
        await other.StopAsync();

        await AwaitRefusalAsync(voter);
        Assert.Matches($"^NOREPLICAS.*{Remedy}", await voter.RedisAsync("SET", "n", "lost"));
        Assert.Contains(Remedy, await voter.CallAsync("ACL", "DELUSER", "ann"));
        Assert.Contains(Remedy, await voter.CallAsync("CONFIG", "SET", "maxmemory", "1gb"));
        Assert.Equal("503", await voter.ClaimAsync("c/lost", "?ack=local"));
        Assert.Equal(503, (await PostAsync($"{voter.Api}/v1/admin/erase?prefix=c", "")).Status);
        Assert.Contains(Remedy, (await PostAsync($"{voter.Influx}/write?db=d&consistency=any", "m v=0 0")).Body);
        Assert.Contains("nothing was changed", (await voter.InfluxAsync("DROP MEASUREMENT m")).ToString());
        Assert.Equal($"{written}", await voter.CallAsync("GET", "n"));

        voter.Destroy();
        (await Tool.TrefoilAsync("cluster", "recover", "--unsafe", "--data-dir", other.Data)).Ok();
        await StartAsync(other);
        await Eventually.Equals("the key", $"{written}", () => other.CallAsync("GET", "n"), Deadline);
        Assert.Equal("ann default", await other.CallAsync("ACL", "USERS"));
        await Eventually.See(
            "the points", "all", () => other.QueryAsync("SELECT count(v) FROM m"),
            answer => answer.Body.Contains($",{written}]]", StringComparison.Ordinal), Deadline);
        await AwaitWritesAsync(other);
    }

    [Fact]
    public async Task One_node_goes_on_alone_once_the_other_is_removed_or_forgotten()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 1);
        var first = nodes[0];
        await StartAsync(first);
        await first.QueryAsync("CREATE DATABASE d");
        await StartAsync(nodes[1]);
        await nodes.AwaitCopiesAsync();

        (await first.ClusterAsync("drain", nodes[1].Address)).Ok();
        (await first.ClusterAsync("remove", nodes[1].Address)).Ok();
        nodes[1].Dispose();
        await AwaitWritesAsync(first);

        await StartAsync(nodes[2]);
        await nodes.AwaitCopiesAsync();
        await nodes[2].SignalAsync("-STOP");
        await AwaitRefusalAsync(first);
        nodes[2].Dispose();
        await first.StopAsync();
        first.Start();
        await AwaitRefusalAsync(first);
        (await first.ClusterAsync("forget", nodes[2].Address)).Ok();
        await AwaitWritesAsync(first);
    }

    /// <summary>Returns how many keys and points were written. None may be refused.</summary>
    private static async Task<int> WriteWhileAsync(SeededNode node, Func<Task> change)
    {
        var written = 0;
        Task? changing = null;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (changing?.IsCompleted != true && await pace.WaitForNextTickAsync(TestContext.Current.CancellationToken))
        {
            Assert.Equal($"{++written}", await node.CallAsync("INCR", "n"));
            Assert.Equal((204, ""), await PostAsync($"{node.Influx}/write?db=d", $"m,s={written} v=1 {written}"));
            changing ??= change();
        }

        await changing!;
        return written;
    }

    /// <summary>A write that runs before the node notices the loss neither succeeds nor waits forever.</summary>
    private static Task<string> AwaitRefusalAsync(SeededNode node) => Eventually.See("a write", Remedy, async () =>
    {
        var reply = await node.CallAsync("SET", "unconfirmed", "1");
        Assert.NotEqual("OK", reply);
        return reply;
    }, reply => reply.Contains(Remedy, StringComparison.Ordinal), Deadline);

    private static Task AwaitWritesAsync(SeededNode node) => Eventually.Equals("all models", "OK 201 204", async () =>
    {
        var key = await node.CallAsync("SET", "later", "1");
        var claim = await node.ClaimAsync($"c/{TimeProvider.System.GetTimestamp()}");
        var point = await PostAsync($"{node.Influx}/write?db=d", "later v=1");
        return $"{key} {claim} {point.Status}";
    }, Deadline);
}
