using Trefoil.Primitives;

namespace Trefoil.Assertions.Cluster;

/// <summary>Records that this node keeps for a member that is away: each may be one of the copies that a client was told of.</summary>
internal static class KeptRecords
{
    /// <summary>Who must have them on its disk before they may be given up here.</summary>
    /// <remarks>
    /// The member itself; once it was removed, everybody who keeps assertions, and this node. Its ranges have other owners by then, but those may
    /// have lost whoever took the write before they could compare with it, and of a vote nobody here may know which range it is in. Records unite: who has no
    /// use for one gives it to an owner, or leaves it alone.
    /// </remarks>
    /// <param name="map">The cluster as this node sees it.</param>
    /// <param name="target">For whom they were kept.</param>
    public static IReadOnlyList<ClusterPeer> Takers(ClusterMap map, NodeId target)
    {
        return map.Find(target) is { } peer ? [peer] : [.. map.Peers.Where(each => each.KeepsAssertions)];
    }
}
