using System.Globalization;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>Builds the redirect errors for slots that this node does not serve.</summary>
internal static class Redirects
{
    /// <summary>The error for a blocked client of this slot; null while this node serves it.</summary>
    public static string? Redirection(this ShardMember member, int slot)
    {
        var view = member.View;
        if (!view.IsUp)
        {
            return "CLUSTERDOWN The cluster is down";
        }

        return view.Serves(slot) ? null
            : view.Topology.OwnerOf(slot) is { } owner ? member.Redirection("MOVED", slot, owner)
            : "CLUSTERDOWN Hash slot not served";
    }

    /// <summary>The redirect for a waiter whose key is missing from this slot; null if the key belongs here.</summary>
    public static string? RedirectionOfMissing(this ShardMember member, int slot)
    {
        var view = member.View;
        return view.MarkOf(slot) is { Kind: SlotMarkKind.Migrating } mark && view.Topology.Find(mark.Peer) is { } peer
            ? member.Redirection("ASK", slot, peer)
            : member.Redirection(slot);
    }

    public static string Redirection(this ShardMember member, string kind, int slot, NodeRecord node) => string.Create(
        CultureInfo.InvariantCulture,
        $"{kind} {slot} {member.Published.EndpointOf(node)}:{member.Published.PortOf(node)}");

    /// <summary>Whether this node is an in-sync replica of <paramref name="owner"/>. While it catches up or installs a
    /// snapshot, its keys do not form a consistent state.</summary>
    public static bool HasCopyOf(this ShardMember member, NodeRecord owner, ClusterView view) =>
        owner.Id == view.Primary && view.IsInSet && member.Replication.Status is { Consistent: true };
}
