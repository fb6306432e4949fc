using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Managed;

[Interop]
public sealed class LogTests
{
    [Fact]
    public async Task The_log_tells_of_founding_and_a_failover_with_addresses_and_without_protocol_steps()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--log-level", "info");
        await StartAsync(nodes.All);
        (await nodes[0].ClusterAsync("check", "--wait")).Ok();
        var shard = (await nodes.ShardsAsync(1))[0];
        var (primary, replica) = (shard[0], shard[1]);

        await replica.LogsAsync($"Keys are served by {primary.Address}");
        await replica.LogsAsync(" is the Raft leader.");
        primary.Destroy();
        await replica.LogsAsync($"Failover from {primary.Address} to 127.0.0.1:");

        Assert.All(nodes.All, node =>
            Assert.DoesNotMatch("epoch|SetProposed|AddLearner|replication: .*[0-9a-f]{32}", node.Log));
    }

    [Fact]
    public async Task The_steps_keep_their_event_ids_at_the_level_debug()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--log-level", "debug");
        await StartAsync(nodes[0]);

        await nodes[0].LogsAsync($"dbug: trefoil[10] control: Promoting: {nodes[0].Address} to lead");
        await nodes[0].LogsAsync("dbug: trefoil[15] replication: Serving");
    }
}
