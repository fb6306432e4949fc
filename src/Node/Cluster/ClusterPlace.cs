using Trefoil.KeyValue.Cluster;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Cluster;

/// <summary>What the anti-entropy of time series needs of its node.</summary>
/// <param name="Cluster">The cluster as this node sees it.</param>
/// <param name="Calls">The gRPC server.</param>
/// <param name="Shards">The current owners of each shard.</param>
internal sealed record ClusterPlace(IClusterSource Cluster, RpcServer Calls, Func<ShardRouter> Shards)
{
    /// <summary>Tells the cluster that this node has all that a shard has, which it is about to keep; null where a file says who keeps what.</summary>
    public Func<int, CancellationToken, Task>? ConfirmShard { get; init; }
}
