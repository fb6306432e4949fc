using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>What a topology says about nodes whose disks are full. Each node sets its own mark.</summary>
internal static class FullDisks
{
    /// <summary>The mark of a node that has no room for claims and points.</summary>
    public const string Ranges = "ranges";

    /// <summary>The mark of a node that has none for keys either.</summary>
    public const string Keys = "keys";

    /// <summary>The field of TREFOIL.PEER that says what a full disk refuses.</summary>
    public const string Field = "disk-full";

    /// <summary>0 for a node with room, and more the less it has.</summary>
    public static int FullnessOf(this Topology topology, NodeId node) =>
        NodeSettings.Of(topology, NodeSettings.DiskFull, node) switch
        {
            null => 0,
            Keys => 2,
            _ => 1,
        };

    /// <summary>Whether the primary and enough others for a write quorum have room for keys.</summary>
    public static bool HasRoomForKeys(this Topology topology, ShardRecord shard)
    {
        var full = shard.ReplicaSet.Where(member => NodeSettings.Of(topology, NodeSettings.DiskFull, member) == Keys).ToList();
        var needed = shard.Mode == ReplicationMode.Asynchronous ? 1 : (shard.ReplicaSet.Count / 2) + 1;
        return full.Count == 0 || (!full.Contains(shard.Primary) && shard.ReplicaSet.Count - full.Count >= needed);
    }
}
