using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Sharding;

/// <summary>What a topology says about nodes that are leaving, have left, or have lost their address.</summary>
internal static class Departures
{
    /// <summary>The drain mark of a node that is being removed: it gives up its last ranges too.</summary>
    public const string Leaving = "leaving";

    /// <summary>A setting of the cluster of one that a node falls back to when it is removed.</summary>
    public const string RemovedKey = "removed";

    /// <summary>The field of TREFOIL.PEER that says what a leaving node has not handed over yet.</summary>
    public const string UnsentField = "unsent";

    /// <summary>The field of TREFOIL.PEER that says why a store cannot be trusted.</summary>
    public const string DamageField = "damage";

    public static bool IsLeaving(this Topology topology, NodeId node) =>
        topology.SettingOf(PlacementSettings.DrainPrefix, node) == Leaving;

    /// <summary>True on a removed node until it is given slots or other members.</summary>
    public static bool IsRemoved(this Topology topology) =>
        topology is { AssignedSlots: 0, Machines.Count: <= 1 } && topology.SettingOf(RemovedKey) is not null;

    public static int RangesOwnedBy(this Topology topology, NodeId node) =>
        Enum.GetValues<RangeKind>().Sum(kind => topology.MapOf(kind).Ranges.Count(range => range.IsOwnedBy(node)));

    /// <summary>The ranges that no other node has a complete copy of.</summary>
    public static int RangesOnlyOn(this Topology topology, NodeId node, RangeKind kind) =>
        topology.MapOf(kind).Ranges.Count(range => range.IsServedBy(node) && range.Serving == 1);

    /// <summary>The member that joined at this one's address later, as after a disk replacement; null if none did.</summary>
    public static NodeRecord? SuccessorOf(this Topology topology, NodeRecord old) => topology.Nodes
        .Where(node => node.MemberId > old.MemberId && SharesAddress(node.Endpoints, old.Endpoints))
        .MaxBy(node => node.MemberId);

    /// <summary>Looks up where members answer. A successor must not answer for one, which then has no ports.</summary>
    public static Func<NodeRecord, NodeEndpoints> Endpoints(this Topology topology)
    {
        var newest = new Dictionary<(string Host, int Port), ulong>(topology.Nodes.Count); // looked up, never walked
        foreach (var node in topology.Nodes.Where(node => node.Endpoints.RpcPort != 0))
        {
            newest[KeyOf(node)] = Math.Max(node.MemberId, newest.GetValueOrDefault(KeyOf(node)));
        }

        return node =>
            newest.GetValueOrDefault(KeyOf(node)) > node.MemberId ? WithoutPorts(node.Endpoints) : node.Endpoints;

        static (string, int) KeyOf(NodeRecord node) => (node.Endpoints.Host, node.Endpoints.RpcPort);
    }

    public static bool SharesAddress(NodeEndpoints one, NodeEndpoints other) =>
        one.RpcPort != 0 && one.RpcPort == other.RpcPort && one.Host == other.Host;

    public static NodeEndpoints WithoutPorts(NodeEndpoints endpoints) => new(endpoints.Host, endpoints.Hostname);
}
