using Trefoil.Primitives;

namespace Trefoil.Replication;

/// <summary>The number in a member's WAL that says up to which LSN its shard has acknowledged the records.</summary>
/// <remarks>The upper 16 bits stand for the cluster and the shard, because a member that moves discards its old log by
/// design. The others are the LSN. A log without a mark has 0.</remarks>
internal readonly record struct CommitMark(ulong Bits)
{
    private const int LsnBits = 48;

    public ulong Lsn => Bits & ((1UL << LsnBits) - 1);

    public static CommitMark Of(ClusterId cluster, NodeId shard, ulong lsn) =>
        new(lsn == 0 ? 0 : (TagOf(cluster, shard) << LsnBits) | lsn);

    public bool IsForeignTo(ClusterId cluster, NodeId shard) => Bits != 0 && Bits >> LsnBits != TagOf(cluster, shard);

    private static ulong TagOf(ClusterId cluster, NodeId shard) =>
        ((cluster.Low ^ shard.Low) + shard.High) * 0x9E3779B97F4A7C15 >> LsnBits;
}
