using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNode;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

/// <summary>While a member keeps its data, nodes that have lost theirs found no second cluster.</summary>
[Interop]
public sealed class WipedFounderTests
{
    [Fact]
    public async Task A_founder_without_other_seeds_takes_its_old_place()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 1);
        var founder = nodes[0];
        var cluster = await FoundAsync(nodes);

        founder.Destroy();
        founder.Flags = QuickFounding.Off;
        await StartAsync(founder);

        Assert.Equal(cluster, (await founder.TopologyAsync()).ClusterId);
        Assert.Equal("1", await founder.RedisAsync("GET", "a"));
        await nodes.AwaitCopiesAsync();
    }

    [Fact]
    public async Task Two_empty_seeds_wait_for_the_third_whether_it_is_down_or_back()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        var cluster = await FoundAsync(nodes);
        var (survivor, wiped) = (nodes[0], nodes.All[1..]);
        survivor.Dispose();
        wiped.ForEach(node => node.Destroy());

        wiped.ForEach(node => node.Start());
        await Task.WhenAll(wiped.Select(node => node.LogsAsync($"Start {survivor.Address}, or shorten seeds")));
        await AssertRefusedAsync();
        survivor.Start();
        await survivor.LogsAsync("ready:");

        Assert.Equal(cluster, (await survivor.TopologyAsync()).ClusterId);
        await AssertRefusedAsync();

        Task AssertRefusedAsync() => Task.WhenAll(wiped.Select(async node =>
        {
            await node.LogsAsync("time series: HTTP");
            Assert.StartsWith("CLUSTERDOWN", await RespCall.LocalAsync(node.Port, "GET", "a"));
            Assert.StartsWith("CLUSTERDOWN This node has not joined", await RespCall.LocalAsync(node.Port, "SET", "a", "2"));
            Assert.Equal("503", await StatusAsync($"{node.Api}/readyz"));
        }));
    }

    private static async Task<Primitives.ClusterId> FoundAsync(SeededNodes nodes)
    {
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        Assert.Equal("OK", await nodes[0].RedisAsync("SET", "a", "1"));
        return (await nodes[0].TopologyAsync()).ClusterId;
    }
}
