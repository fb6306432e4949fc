using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>A running key member, as its node's control plane uses it. Any thread.</summary>
internal interface IShardRole
{
    NodeId Id { get; }

    /// <summary>Whether it follows a primary that has acknowledged writes.</summary>
    bool FollowsServingPrimary { get; }

    /// <summary>The primary with which it has lost contact; null if there is none.</summary>
    NodeId? MissedPrimary { get; }

    /// <summary>Gives it a lease. The times are those at which the leader's promise and the lease end.</summary>
    void TakeLease(ulong epoch, long promised, long until);

    /// <summary>A connection to this peer has failed.</summary>
    void ReportUnreachable(HostPort address);

    /// <summary>On a primary: hands the shard to a replica. Completes when that is done or refused.</summary>
    Task HandOverToAsync(NodeId successor);

    /// <summary>CLUSTER FAILOVER on a replica.</summary>
    ValueTask<CommandResult> TakeOverAsync(CancellationToken cancellation);
}
