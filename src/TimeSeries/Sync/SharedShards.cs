using Trefoil.Primitives;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Sync;

/// <summary>What a node has to do with another one.</summary>
/// <param name="Peer">The other one.</param>
/// <param name="Takes">Shards that both keep, or this one is about to: it takes what it lacks.</param>
/// <param name="Gives">Shards that only the other one keeps: it gets what is still here of them.</param>
internal sealed record SharedShards(ShardNode Peer, IReadOnlySet<int> Takes, IReadOnlySet<int> Gives)
{
    /// <summary>By node; those that keep nothing are left out.</summary>
    public static SortedDictionary<NodeId, SharedShards> Of(ShardRouter map)
    {
        var shared = new SortedDictionary<NodeId, SharedShards>();
        foreach (var peer in map.Nodes.Where(peer => peer.Id != map.Self))
        {
            var (takes, gives) = (new SortedSet<int>(), new SortedSet<int>());
            foreach (var shard in map.ShardsOf(peer.Id))
            {
                (Keeps(shard, map.Self) ? takes : gives).Add(shard.Id);
            }

            if (takes.Count + gives.Count > 0)
            {
                shared.Add(peer.Id, new SharedShards(peer, takes, gives));
            }
        }

        return shared;
    }

    private static bool Keeps(Shard shard, NodeId node) => shard.Owners.Contains(node) || shard.Joining.Contains(node);
}
