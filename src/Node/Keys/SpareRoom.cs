using Trefoil.KeyValue.Server;

namespace Trefoil.Node.Keys;

/// <summary>Whether a node can hold one more copy of keys without evicting or refusing any of its own.</summary>
internal static class SpareRoom
{
    /// <summary>A copy takes a snapshot, the next one, and the WAL between them.</summary>
    private const int DiskBytesPerByte = 3;

    private const double UsableShare = 0.8;

    /// <summary>Shards have equally many slots, so the largest one here stands for all.</summary>
    public static bool Exists(IReadOnlyList<KeyValueServer> members, long spareDiskBytes)
    {
        var copies = 1 + members.Count(member => member.Store.Bytes > 0);
        var limit = members[0].Settings.MaxMemory is > 0 and var set ? set : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return copies * members.Max(member => member.Memory.Used) <= UsableShare * limit
            && DiskBytesPerByte * members.Max(member => member.Store.Bytes) <= spareDiskBytes;
    }
}
