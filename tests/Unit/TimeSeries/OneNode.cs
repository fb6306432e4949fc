using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Service;
using Trefoil.Unit.Rpc;

namespace Trefoil.Unit.TimeSeries;

/// <summary>A cluster of one node with one shard.</summary>
internal static class OneNode
{
    public static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 1);

    private static readonly Trefoil.Rpc.RpcClient Unused = RpcWorld.NewClient();

    public static ShardRouter Map(NodeId self, NodeEndpoints endpoints, ShardPlacement? placement = null) => new(
        self, placement ?? Placement, ReplicationMode.Quorum, [new(self, self.ToString(), endpoints)],
        Enumerable.Range(0, (placement ?? Placement).ShardCount)
            .Select(shard => new Shard(shard, self, ShardNode.LineProtocolOf(endpoints), [], ShardState.Active)));

    public static WriteCoordinator Coordinator(TimeSeriesService service, Func<HybridTime> clock)
    {
        var peers = new PointPeers(Unused, () => service.Host.Shards, service.Store)
        {
            WaitingBytes = 1 << 20,
            Backlog = new(service.Time),
        };
        return new(service, () => service.Host.Shards, clock, peers, NoHint, service.Time)
        {
            HintBytes = () => 0,
            KeepOnlyCopy = NoHint,
        };
    }

    private static Task<bool> NoHint(NodeId target, ReadOnlyMemory<byte> points) =>
        throw new InvalidOperationException("A lone node keeps no hints.");
}
