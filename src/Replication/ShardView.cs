using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <summary>What the topology says of this node's shard.</summary>
/// <param name="Id">The shard.</param>
/// <param name="Primary">Who leads it; while electing, who led it last.</param>
/// <param name="Epoch">Rises with every election and hand-over.</param>
/// <param name="IsElecting">Nobody leads: every member is fenced from all earlier epochs.</param>
/// <param name="ConfigVersion">Topology version of the last change of this record: what a change of the set is compared with.</param>
/// <param name="ReplicaSet">C, the committed replica set: sorted, with the primary.</param>
/// <param name="Mode">The committed mode.</param>
/// <param name="Members">All nodes of the shard, in C or not, sorted.</param>
internal sealed record ShardView(
    NodeId Id,
    NodeId Primary,
    ulong Epoch,
    bool IsElecting,
    ulong ConfigVersion,
    IReadOnlyList<NodeId> ReplicaSet,
    ReplicationMode Mode,
    IReadOnlyList<NodeId> Members)
{
    /// <summary>The shard has no slot and no other member (<see cref="Topology.IsVacant"/>) when this is shown: not told again when that alone changes.</summary>
    public bool IsVacant { get; init; }

    /// <summary>Nothing is acknowledged while the replica set is smaller than this.</summary>
    internal int MinCopies { get; init; } = 1;

    /// <summary>Members that are in the replica set only if it would be too small without them.</summary>
    internal IReadOnlyList<NodeId> Standbys { get; init; } = [];

    /// <summary>Members that should be primary rather than this node, best first.</summary>
    internal IReadOnlyList<NodeId> Preferred { get; init; } = [];

    /// <summary>The election is a hand-over, or forced.</summary>
    internal bool HasCandidate { get; init; }

    internal static ShardView? Of(Topology topology, NodeId self)
    {
        if (topology.ShardOf(self) is not { } shard)
        {
            return null;
        }

        NodeId[] members = [.. topology.MembersOf(shard).Select(member => member.Id)];
        return new ShardView(
            shard.Id, shard.Primary, shard.Epoch, shard.IsElecting, shard.ConfigVersion, shard.ReplicaSet, shard.Mode,
            members)
        {
            IsVacant = topology.IsVacant(shard),
            MinCopies = topology.MinCopies(shard),
            Standbys = [.. members.Where(topology.IsStandby)],
            Preferred = shard.Primary == self && topology.SuccessorIn(shard) is { } successor
                ? [successor]
                : PrimaryPreference.Above(topology, members, self),
            HasCandidate = !shard.Candidate.IsNone,
        };
    }

    /// <summary>Compares contents, except <see cref="IsVacant"/>.</summary>
    internal static bool Same(ShardView? one, ShardView? other) => one is null || other is null
        ? ReferenceEquals(one, other)
        : one.ReplicaSet.SequenceEqual(other.ReplicaSet) && one.Members.SequenceEqual(other.Members)
            && one.Standbys.SequenceEqual(other.Standbys) && one.Preferred.SequenceEqual(other.Preferred)
            && other == one with
            {
                ReplicaSet = other.ReplicaSet,
                Members = other.Members,
                Standbys = other.Standbys,
                Preferred = other.Preferred,
                IsVacant = other.IsVacant,
            };
}
