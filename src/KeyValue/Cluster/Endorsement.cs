using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>A relaying replica's word that it still followed an epoch after it had read its clients' commands.</summary>
/// <remarks>It stands for the answer to a heartbeat, so the primary need not ask (correctness.md, 3).</remarks>
/// <param name="Epoch">The low bits of the epoch.</param>
/// <param name="Replica">24 bits of the replica's id, which tell it from the few other members of its shard.</param>
internal readonly record struct Endorsement(uint Epoch, int Replica)
{
    public static Endorsement Of(ulong epoch, NodeId replica) => new((uint)epoch, (int)(replica.Low & 0xFFFFFF));

    /// <summary>Null if the member can give none now. Its status shows an election before it reports to one.</summary>
    public static Endorsement? Of(ShardMember member) =>
        member.Replication.Status is { Role: ReplicaRole.Replica } status && member.View.Supports(FeatureLevel.Endorsements)
            ? Of(status.Epoch, member.Cluster.Self)
            : null;
}
