using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Reads.CutOffClients;
using static Trefoil.Cluster.Reads.MachineClient;

namespace Trefoil.Cluster.Reads;

/// <summary>
/// Reads of claims and points on three default nodes, of which the last is healthy, then slow, then cut off.
/// </summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class QuorumReadTests
{
    private static readonly string[] ClaimReads =
    [
        "/v1/query?subject=level/1", "/v1/query?prefix=level", "/v1/skeptic?prefix=level", "/v1/contested?prefix=level",
        "/v1/concepts/level?limit=5", "/v1/models?prefix=level", "/v1/feed?position=start&follow=false&prefix=level",
        "/v1/admin/erase?prefix=level",
    ];

    [Fact]
    public async Task A_read_sees_every_acknowledged_write_or_fails_unless_it_asks_for_a_marked_answer()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var nodes = await ForAllAsync(cluster);
        try
        {
            await CutOffAsync(cluster, nodes[0], nodes[2]);
            await RenameOverASlowLinkAsync(cluster, nodes[0], nodes[2]);
            await WriteAndReadElsewhereAsync(nodes);
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }
    }

    private static Task WriteAndReadElsewhereAsync(MachineClient[] nodes) =>
        Parallel.ForAsync(0, 10_000, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (n, _) =>
        {
            var (writer, reader) = (nodes[n % 3], nodes[(n + 1 + (n / 6 % 2)) % 3]);
            var isClaim = n % 2 == 0;
            Assert.True(await (isClaim ? writer.ClaimAsync($"pair/n{n}") : writer.WriteAsync($"pair,s={n % 8} v=\"n{n}\" {n}")));
            var reply = await (isClaim
                ? reader.GetAsync($"/v1/query?subject=pair/n{n}")
                : reader.QueryAsync($"SELECT v FROM pair WHERE time = {n}"));
            Assert.Contains(isClaim ? "\"v\"" : $"\"n{n}\"", reply.Body);
        });

    private static async Task RenameOverASlowLinkAsync(
        NetworkCluster cluster, MachineClient healthy, MachineClient slow)
    {
        const string Copy = "SELECT * INTO new FROM old GROUP BY *";
        var restore = await cluster.Lab.SlowDownAsync(3);
        foreach (var batch in Enumerable.Range(0, 200_000).Chunk(5000))
        {
            Assert.True(await healthy.WriteAsync(string.Concat(batch.Select(n => $"old,s={n % 100} v={n} {n}\n"))));
        }

        var count = await slow.QueryAsync("SELECT count(v) FROM old");
        Assert.Contains(count.Status == 503 ? Option : "200000", count.Body);
        var copy = await slow.QueryAsync(Copy);
        Assert.Contains(copy.IsComplete ? "200000" : "\"error\"", copy.Body);

        await restore();
        await AwaitCompleteAsync(() => copy.IsComplete ? Task.FromResult(copy) : slow.QueryAsync(Copy));
        Assert.Contains(
            "200000", (await AwaitCompleteAsync(() => healthy.QueryAsync("SELECT count(v) FROM new"))).Body);
    }

    private static async Task CutOffAsync(NetworkCluster cluster, MachineClient healthy, MachineClient cutOff)
    {
        Assert.True(await cutOff.WriteAsync("level value=60 1000000000") && await cutOff.ClaimAsync("level/1"));
        await cluster.Lab.CutAsync([3], [1, 2]);
        Assert.True(await healthy.WriteAsync("level value=120 1000000000") && await healthy.ClaimAsync("level/2"));
        Assert.Contains("120", (await AwaitCompleteAsync(() => healthy.QueryAsync(Last, "&quorum=true"))).Body);

        await Task.WhenAll(AssertPointsRefusedAsync(cutOff), AssertClaimsRefusedAsync(cutOff));
        await new CutOffClients(cutOff).AssertAllAsync();
        await Eventually.See(
            "the check", "the lag of both models",
            () => Tool.RunAsync(
                "ip", "netns", "exec", cluster.Lab.NameOf(0),
                Tool.Trefoil, "cluster", "check", "--node", $"{cluster.Addresses[0]}"),
            check => check.Output.Split("s behind the other owners").Length == 3, TestCluster.DefaultDeadline);
        Assert.Matches("""trefoil_owner_lag_seconds\{model="timeseries"\} [1-9]""", (await cutOff.GetAsync("/metrics")).Body);

        await cluster.Lab.HealAsync();
        Assert.Contains("120", (await AwaitCompleteAsync(() => cutOff.QueryAsync(Last))).Body);
        Assert.Contains("level/2", (await AwaitCompleteAsync(() => cutOff.GetAsync("/v1/query?prefix=level"))).Body);
    }

    private static async Task AssertPointsRefusedAsync(MachineClient node)
    {
        var points = await node.QueryAsync(Last, "&stale=true");
        Assert.True(points.IsMarked);
        Assert.Contains(""",60]]}],"messages":[{"level":"warning","text":""", points.Body);
        Assert.True((await node.QueryAsync(Last, "&local=true")).IsComplete);
        Assert.Contains(Refusal, (await node.QueryAsync("SELECT * INTO copy FROM level", "&stale=true")).Body);
        Assert.Equal(400, (await node.QueryAsync(Last, "&stale=true&quorum=true")).Status);
        Assert.True((await node.SendAsync($"{node.Influx}/api/v2/buckets?stale=true", body: null)).IsMarked);
        var refusals = await Task.WhenAll(
            node.QueryAsync(Last), node.QueryAsync(Last, "&quorum=true"), node.QueryAsync(Last, "&chunked=true"),
            node.QueryAsync($"SHOW USERS; {Last}"), node.QueryAsync("SHOW SERIES"), node.QueryAsync("SHOW DATABASES"),
            node.SendAsync($"{node.Influx}/api/v2/buckets", body: null));
        Assert.All(refusals, AssertRefused);
    }

    private static async Task AssertClaimsRefusedAsync(MachineClient node)
    {
        await Task.WhenAll(ClaimReads.Select(async target =>
        {
            var marked = await node.GetAsync(target + "&stale=true");
            Assert.Equal((target, 200, true), (target, marked.Status, marked.IsMarked));
            Assert.Contains(target.Contains("feed") ? "level/1" : Warning, marked.Body);
            AssertRefused(await node.GetAsync(target));
            AssertRefused(await node.GetAsync(target + "&quorum=true"));
            Assert.Equal(400, (await node.GetAsync(target + "&quorum=true&stale=true")).Status);
        }));
        AssertRefused(await node.GetAsync("/v1/feed"));
        var unknown = $$"""{"id":"{{new string('a', 64)}}"}""";
        Assert.Contains(Refusal, (await node.SendAsync($"{node.Api}/v1/admin/retract", unknown)).Body);
    }

    private static void AssertRefused(Reply reply) =>
        Assert.True(reply.Status == 503 && reply.Body.Contains(Refusal) && reply.Body.Contains(Option), $"{reply}");
}
