using System.Text;
using Trefoil.Gateway;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Client;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway;

public sealed class TopologyFollowerTests
{
    /// <summary>After <c>CLUSTER RESET</c> a node is a cluster of its own, and says so to whoever still asks it.</summary>
    [Fact]
    public async Task A_node_that_has_left_the_cluster_is_not_followed_while_the_others_are_there()
    {
        var (cluster, other) = (new ClusterId(1, 1), new ClusterId(2, 2));
        var hasLeft = false;
        var all = Topology.Empty;
        var alone = Topology.Empty;
        await using var staying = new ScriptedNode(_ => Bulk(all));
        await using var leaving = new ScriptedNode(_ => Bulk(hasLeft ? alone : all));
        NodeRecord[] nodes = [Record(1, staying.Address), Record(2, leaving.Address)];
        all = Topology.Fixed(nodes, [[SlotRange.All], []], cluster, "c");
        alone = Topology.OneNode(nodes[1], other, "c");
        await using var follower = new TopologyFollower([leaving.Address], new(), TimeProvider.System);
        await Eventually.True("the cluster is known", () => follower.Seen.Topology.Nodes.Count == 2, TimeSpan.FromSeconds(20));

        hasLeft = true;
        var heard = leaving.Heard.Count;
        await Eventually.True("who has left is asked again", () => leaving.Heard.Count >= heard + 2, TimeSpan.FromSeconds(20));

        Assert.Equal(cluster, follower.Seen.Topology.ClusterId);
    }

    [Fact]
    public async Task Whom_gossip_calls_dead_is_known_unless_a_node_says_so_that_is_cut_off_itself()
    {
        var all = Topology.Empty;
        var lines = new[] { "", "fail?", "noaddr" };
        await using var node = new ScriptedNode(command => command[0] == "CLUSTER" ? Text(Lines()) : Bulk(all));
        all = Topology.Fixed([.. Enumerable.Range(1, 3).Select(id => Record((ulong)id, node.Address))], [[SlotRange.All], [], []], new ClusterId(1, 1), "c");
        await using var follower = new TopologyFollower([node.Address], new(), TimeProvider.System);

        lines[1] = "fail";
        await Eventually.True("a death is known", () => follower.Seen.Dead.Count > 0, TimeSpan.FromSeconds(20));
        Assert.Equal([new NodeId(2, 2)], follower.Seen.Dead);

        lines[2] = "fail";
        var heard = node.Heard.Count;
        await Eventually.True("it is asked again", () => node.Heard.Count >= heard + 5, TimeSpan.FromSeconds(20));
        Assert.Equal([new NodeId(2, 2)], follower.Seen.Dead);

        (lines[1], lines[2]) = ("", "");
        await Eventually.True("the dead is back", () => follower.Seen.Dead.Count == 0, TimeSpan.FromSeconds(20));

        string Lines() => string.Concat(lines.Select((flags, i) => $"{new NodeId((ulong)i + 1, (ulong)i + 1)}01234567 127.0.0.1:1@2 master,{flags} - 0 0 0 connected\n"));
    }

    private static NodeRecord Record(ulong id, HostPort address) => new() { Id = new NodeId(id, id), Endpoints = new NodeEndpoints(address.Host, RespPort: address.Port) };

    private static string Text(string text) => $"${text.Length}\r\n{text}\r\n";

    private static string Bulk(Topology topology)
    {
        var bytes = topology.Encode();
        return $"${bytes.Length}\r\n{Encoding.Latin1.GetString(bytes)}\r\n";
    }
}
