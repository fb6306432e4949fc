using Trefoil.Cluster.Failover.Clients;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>Sentinel and priorities use ordinary cluster settings, so they need no feature level.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
[Collection(FaultLane.Name)]
public sealed class MixedFailoverTests
{
    [Fact]
    public async Task Sentinel_and_a_priority_work_beside_nodes_of_release_0_2_0()
    {
        var release = Release.Of("0.2.0").Program;
        Assert.SkipUnless(File.Exists(release), "build.sh has not built release 0.2.0");
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(node => node.Program = release);
        await StartAsync(nodes.All);
        var upgraded = (await nodes.ShardsAsync(1))[0][1];
        Assert.Equal("OK", await upgraded.RedisAsync("SET", "kept", "yes"));

        await upgraded.StopAsync();
        upgraded.Program = Tool.Trefoil;
        var sentinel = StockClients.OpenSentinels([upgraded])[0];
        await StartAsync(upgraded);
        await Eventually.Equals(
            "a hand-over", "OK", () => RespCall.LocalAsync(upgraded.Port, "CLUSTER", "FAILOVER"), Deadline);
        Assert.Equal("OK", await RespCall.LocalAsync(upgraded.Port, "CONFIG", "SET", "primary-zone", "elsewhere"));
        Assert.Equal("OK", await RespCall.LocalAsync(upgraded.Port, "CONFIG", "SET", "replica-priority", "0"));
        await Eventually.See("the primary", "an old node", PrimaryAsync, node => node != upgraded, Deadline);

        var primary = await PrimaryAsync();
        await Eventually.Equals(
            "Sentinel", $"127.0.0.1\n{primary.Port}",
            () => RespCall.RunAsync(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"), Deadline);

        await upgraded.StopAsync();
        (upgraded.Program, upgraded.Flags) = (release, []);
        await StartAsync(upgraded);
        await nodes.ShardsAsync(1);
        Assert.Equal("yes", await upgraded.RedisAsync("GET", "kept"));

        async Task<SeededNode> PrimaryAsync() => (await nodes.ShardsAsync(1))[0][0];
    }
}
