using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Service;
using Trefoil.Unit.Rpc;

namespace Trefoil.Unit.TimeSeries;

/// <summary>A cluster of one node with one shard.</summary>
internal static class OneNode
{
    public static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 1);

    public static readonly ShardRouter Lone = Map(new NodeId(0, 1), new NodeEndpoints("127.0.0.1"));

    private static readonly RpcClient Unused = RpcWorld.NewClient();

    public static ShardRouter Map(NodeId self, NodeEndpoints endpoints, ShardPlacement? placement = null) => new(
        self, placement ?? Placement, ReplicationMode.Quorum, [new(self, self.ToString(), endpoints)],
        Enumerable.Range(0, (placement ?? Placement).ShardCount)
            .Select(shard => new Shard(shard, self, ShardNode.LineProtocolOf(endpoints), [], ShardState.Active)));

    /// <summary>The barriers of a node that shares no shard, so that its reads pass none.</summary>
    public static BarrierDriver Barriers { get; } =
        NodeBarriers.Of(RangeKind.TimeSeries, () => Lone.Ownership, _ => null);

    public static PeerLinks Links(TimeProvider time)
    {
        var gatherer = new Gatherer(() => Lone, () => true, _ => false, (_, _, _, _) => throw NoPeer(), time)
        {
            Barriers = Barriers,
            Running = Gatherer.NewRunning(() => Lone, time),
            MayLimitWindows = () => true,
        };
        return new(Barriers, gatherer, new(Unused, () => Lone, _ => { }, time) { Barriers = Barriers });
    }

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

    private static Task<bool> NoHint(NodeId target, ReadOnlyMemory<byte> points) => throw NoPeer();

    private static InvalidOperationException NoPeer() => new("A lone node has no peer.");
}
