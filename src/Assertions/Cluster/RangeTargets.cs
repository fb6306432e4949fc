using Trefoil.Assertions.Sync;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Cluster;

/// <summary>What a node compares with whom: its ranges with their other owners, and with every member what has no subject any more.</summary>
internal static class RangeTargets
{
    /// <summary>By the map as it is now, with nodes that are there.</summary>
    public static IEnumerable<SyncTarget> Of(ClusterMap map)
    {
        var owned = map.Ranges.Ranges.Where(range => range.IsOwnedBy(map.Self)).ToList();

        // Watermarks wait for the comparisons with these nodes, so they keep the full rate.
        var coOwners = owned.SelectMany(range => range.Owners, (_, owner) => owner.Node).ToHashSet();
        foreach (var peer in map.IsAlone ? [] : map.Peers.Where(peer => peer is { IsAlive: true, KeepsAssertions: true }))
        {
            yield return new SyncTarget(new SyncPair(RangeTrees.Bodiless.Id, peer.Id), IsServing: true)
            {
                IsGossiped = !coOwners.Contains(peer.Id),
            };
        }

        foreach (var range in owned)
        {
            foreach (var owner in range.Owners.Where(owner => map.Find(owner.Node) is { IsAlive: true }))
            {
                yield return new SyncTarget(new SyncPair(range.Id, owner.Node), owner.IsServing);
            }
        }
    }
}
