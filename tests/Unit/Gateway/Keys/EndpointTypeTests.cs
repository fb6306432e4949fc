using System.Net;
using Trefoil.Gateway.Keys;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

/// <summary>A gateway finds the nodes whatever <c>cluster-preferred-endpoint-type</c> they have.</summary>
public sealed class EndpointTypeTests
{
    [Theory]
    [InlineData("hostname")]
    [InlineData("unknown-endpoint")]
    public async Task Slot_maps_and_redirects_lead_to_a_node_at_another_address(string type)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs a second loopback address");
        using var nodes = new EmbeddedNodes();
        var (first, second) = (nodes.Config("1"), nodes.Config("2") with { Bind = "127.0.0.2" });
        await using var one = await nodes.StartAsync(first);
        await using var two = await nodes.StartAsync(second);
        await UntilAsync(first, "CLUSTER ADDSLOTSRANGE 0 16383", "OK");
        await SendAsync(first, $"CLUSTER MEET {second.Bind} {second.RespPort}");
        await Eventually.True(
            "one cluster", () => one.Cluster.Topology.Nodes.Count == 2 && two.Cluster.Topology.Nodes.Count == 2,
            EmbeddedNodes.Deadline);
        var (source, target) = (await SendAsync(first, "CLUSTER MYID"), await SendAsync(second, "CLUSTER MYID"));
        await UntilAsync(first, "CONFIG SET cluster-announce-hostname localhost", "OK");
        foreach (var node in new[] { first, second })
        {
            await UntilAsync(node, $"CONFIG SET cluster-preferred-endpoint-type {type}", "OK");
            await UntilAsync(node, $"CLUSTER SETSLOT {HashSlot.Of("a"u8)} NODE {target}", "OK");
        }

        await UntilAsync(second, "SET a 1", "OK");
        await using var proxy = KeyProxy.Listen(
            new IPEndPoint(IPAddress.Loopback, Loopback.FreePort()), [new HostPort(first.Bind, first.RespPort)],
            () => "", 10, TimeProvider.System, new Prng(1), out _)!;
        var gateway = first with { RespPort = proxy.EndPoint.Port };
        Assert.Equal("1", await SendAsync(gateway, "GET a"));
        Assert.Equal("1", await SendAsync(gateway, "DBSIZE"));

        var slot = HashSlot.Of("b"u8);
        await UntilAsync(second, $"CLUSTER SETSLOT {slot} IMPORTING {source}", "OK");
        await UntilAsync(first, $"CLUSTER SETSLOT {slot} MIGRATING {target}", "OK");
        await UntilAsync(first, "GET b", "ASK");
        Assert.Equal("OK", await SendAsync(gateway, "SET b 2"));

        await UntilAsync(second, $"CLUSTER SETSLOT {slot} NODE {target}", "OK");
        await UntilAsync(first, "GET b", "MOVED");
        Assert.Equal("OK", await SendAsync(gateway, "WATCH b"));
        Assert.Equal("2", await SendAsync(gateway, "GET b"));
    }

    private static async Task<string> SendAsync(NodeConfig node, string command) =>
        (await EmbeddedNodes.SendAsync(node, command)).Text ?? "";

    private static Task UntilAsync(NodeConfig node, string command, string reply) => Eventually.True(
        command, async () => (await SendAsync(node, command)).Split(' ')[0] == reply, EmbeddedNodes.Deadline);
}
