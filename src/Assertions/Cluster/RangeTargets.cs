using Trefoil.Assertions.Sync;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Cluster;

/// <summary>What a node compares with whom: its ranges with their other owners, and with every member what has no subject any more.</summary>
public static class RangeTargets
{
    /// <summary>By the map as it is now, with nodes that are there.</summary>
    public static IEnumerable<SyncTarget> Of(ClusterMap map)
    {
        ArgumentNullException.ThrowIfNull(map);
        foreach (var peer in map.IsAlone ? [] : map.Peers.Where(peer => peer is { IsAlive: true, KeepsAssertions: true }))
        {
            yield return new SyncTarget(new SyncPair(RangeTrees.Bodiless.Id, peer.Id), IsServing: true);
        }

        foreach (var range in map.Ranges.Ranges.Where(range => range.IsOwnedBy(map.Self)))
        {
            foreach (var owner in range.Owners.Where(owner => map.Find(owner.Node) is { IsAlive: true }))
            {
                yield return new SyncTarget(new SyncPair(range.Id, owner.Node), owner.IsServing);
            }
        }
    }
}
