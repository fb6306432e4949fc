using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Eviction;

/// <summary>Refuses commands that would fill the disk, and stops a replica before its disk is full.</summary>
/// <remarks>Deletions go on, so they must reach the replicas: one stops only while its shard can grow without it.</remarks>
internal sealed class DiskLimit(ShardMember member)
{
    /// <summary>Valkey's error for a failed write of its log begins with the same word.</summary>
    public const string Full = "MISCONF The disk is full, so commands that add data are disabled. Delete keys or free disk space";

    private const string Exhausted = "MISCONF The disk is full, so all writes are disabled. Free disk space";

    /// <summary>Without a WAL, commands write nothing to the disk.</summary>
    private readonly DiskRoom _room = member.Storage is { Log.IsWritten: true } storage ? storage.Room : new();

    public bool MayCopyMore => _room.Level switch
    {
        DiskLevel.NoKeyCopies => !member.View.MarksDisks || member.View.LacksRoom || IsNeeded(),
        var level => level < DiskLevel.Exhausted,
    };

    /// <summary>False while no command needs to be asked about.</summary>
    public bool IsTight(ClusterView view) => _room.IsTight || view.LacksRoom;

    /// <summary>The error for a write of so many bytes; null if it may run.</summary>
    public string? Refusal(bool grows, long bytes) =>
        _room.Level == DiskLevel.Exhausted ? Exhausted
        : grows && (member.View.LacksRoom || !_room.TryTakeForKeys(bytes)) ? Full
        : null;

    /// <summary>A member that is down stays in the replica set until this one has caught up and can replace it.</summary>
    private bool IsNeeded()
    {
        var (cluster, topology) = (member.Cluster, member.Cluster.Topology);
        return topology.ShardOf(cluster.Self) is { } shard
            && shard.ReplicaSet.Count(IsOtherCopy) < topology.MinCopies(shard);

        bool IsOtherCopy(NodeId id) =>
            id != cluster.Self && cluster.HealthOf(id).State is not (NodeLiveness.Suspect or NodeLiveness.Dead);
    }
}
