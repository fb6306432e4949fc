using System.Globalization;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Cli.Demo;

/// <summary>The demo's nodes: managed ones with a common seed list, as under <c>trefoil start</c>.</summary>
internal static class DemoCluster
{
    /// <summary>Writes the nodes' configuration. They may get the default ports if all of those are free.</summary>
    public static (LocalDirectory? Directory, CliFailure? Failure) Create(
        string path, int nodes, TimeProvider time, bool mayTakeDefaultPorts = true, bool isSharded = false)
    {
        var areFree = mayTakeDefaultPorts && FreePorts.FirstTaken(NodePorts.Defaults, nodes, withSentinel: true) is null;
        int? basePort = areFree ? NodePorts.Defaults : null;
        var created = LocalDirectory.Create(path, new ShardPlan(nodes, Replicas: 0), basePort, alone: false, [], time);
        var all = created.Directory?.NodeDirectories ?? [];
        var seeds = all.Take(PlacementSettings.Copies).Select(node => TomlText.Quote($"{LocalCluster.RespOf(node)}"));
        foreach (var node in all)
        {
            node.Change(
            [
                ("placement", TomlText.Quote(PlacementSettings.Auto)),
                ("seeds", $"[{string.Join(", ", seeds)}]"),

                // The founder is the first primary, so clients of node 1 need no relay.
                ("bootstrap", node.Index == 1 ? "true" : "false"),
                .. isSharded
                    ? ((string, string)[])
                    [
                        (KeyMembers.ShardsKey, TomlText.Quote(KeyMembers.Auto)),
                        ("member_ports", TomlText.Quote(string.Join(',', node.Ports.Members))),
                    ]
                    : [("sentinel_port", node.Ports.Sentinel.ToString(CultureInfo.InvariantCulture))],
            ]);
        }

        return created;
    }

    /// <summary>The demo's node that listens on a Redis address.</summary>
    public static NodeDirectory? NodeAt(IEnumerable<NodeDirectory> nodes, HostPort? address) =>
        nodes.FirstOrDefault(node => address is { Host: LocalCluster.Host, Port: var port }
            && (node.Ports.Resp == port || node.Ports.Members.Contains(port)));

    /// <summary>Null once every node is the primary of a shard that has all its copies.</summary>
    public static async Task<CliFailure?> UnshardedAsync(
        LocalCluster cluster, ClusterClient client, CancellationToken cancellation)
    {
        var (first, nodes) = (LocalCluster.RespOf(cluster.Nodes[0]), cluster.Nodes.Count);
        var reply = await client.SendToAsync(first, new RespCommand("TREFOIL.TOPOLOGY", "0"), cancellation);
        return reply.Bytes is { } bytes && Topology.TryDecode(bytes.Span, out var topology)
            && topology.Machines.Count(machine => topology.SlotsOn(machine.Id) > 0) == nodes
            && PlacementPreview.IsSettled(topology, _ => true)
                ? null
                : CliFailure.Failed("the nodes run, but the shards were not spread over them.");
    }

    /// <summary>What is missing before the primary may be killed; null if nothing is.</summary>
    public static string? Missing(IReadOnlyList<NodeView> views)
    {
        var copies = Math.Min(views.Count, PlacementSettings.Copies);
        return Readiness.MissingToForm(views)
            ?? (views.Any(view => view.OwnSlots > 0 && view.ReplicaSetSize == copies)
                ? null
                : $"the keys do not have {copies} copies");
    }
}
