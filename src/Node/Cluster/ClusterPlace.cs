using Trefoil.KeyValue.Cluster;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Cluster;

/// <summary>A node's place in its cluster, as its leaves are given it.</summary>
/// <param name="Cluster">The cluster as this node sees it.</param>
/// <param name="Calls">Answers other nodes: a leaf adds its calls once it has recovered.</param>
/// <param name="Status">Whether the node serves and is ready.</param>
/// <param name="Shards">Who keeps which points of time series as of now; null: every node its own.</param>
internal sealed record ClusterPlace(IClusterSource Cluster, RpcServer Calls, NodeStatus Status, Func<ShardRouter>? Shards = null)
{
    /// <summary>Tells the cluster whether this node keeps time series, so that it is given shards of them, and how they are placed already; null where a file says who keeps what.</summary>
    public Action<bool, ShardPlacement?>? KeepTimeSeries { get; init; }

    /// <summary>Hands over this node's roles before it stops; null in a static cluster.</summary>
    public Departure? Departure { get; init; }

    /// <summary>Tells the cluster that this node has all that a shard has, which it is about to keep; null where a file says who keeps what.</summary>
    public Func<int, CancellationToken, Task>? ConfirmShard { get; init; }
}
