using Trefoil.Assertions.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Cluster;

/// <summary>What a node lets its assertions know of the cluster, and do in it.</summary>
/// <param name="Look">Makes a map of the present; told whether this node answers alone.</param>
/// <param name="Propose">Has a change of the topology agreed on.</param>
/// <param name="Records">Gives records to other members and gets theirs.</param>
internal sealed record ClusterAccess(
    Func<bool, ClusterMap> Look,
    Func<Func<RequestId, TopologyCommand>, CancellationToken, ValueTask<CommandResult>> Propose,
    SyncClient Records);
