using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Shards;

[Interop]
public sealed class RebuildTests
{
    [Fact]
    public async Task The_copies_of_a_dead_node_are_rebuilt_where_there_is_room_and_given_back_when_it_returns()
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3, [.. Layout.KeysOnly, "--key-replace-after", "3"]);
        nodes.All.ForEach(node => node.MemberPorts = [.. node.MemberPorts, Ports.Take()]);
        await StartAsync(nodes.All);
        await nodes.AwaitEvenAsync();
        await using var keys = new SpreadKeys(nodes.All[..3]);
        await keys.AwaitWritesAsync();
        Assert.Equal("OK", await nodes[2].CallAsync("CONFIG", "SET", "maxmemory", "1"));

        nodes[3].Dispose();

        var topology = await AwaitCompleteShardsAsync(nodes[0], 3);
        var full = topology.Machines.Single(node => node.Endpoints.RespPort == nodes[2].Port);
        Assert.Equal(3, topology.MembersOn(full.Id).Count());
        Assert.Equal("OK", await nodes[2].CallAsync("CONFIG", "SET", "maxmemory", "0"));
        await AwaitCompleteShardsAsync(nodes[0], 4);
        await StartAsync(nodes[3]);
        await nodes.AwaitEvenAsync(2 * Deadline);
        await keys.VerifyAsync();
    }

    private static Task<Topology> AwaitCompleteShardsAsync(SeededNode node, int count) => Eventually.See(
        "the shards", $"{count} with three copies", node.TopologyAsync,
        topology => topology.Nodes.Count > 12 && topology.Shards.Count(shard => shard.ReplicaSet.Count == 3) == count,
        Deadline);
}
