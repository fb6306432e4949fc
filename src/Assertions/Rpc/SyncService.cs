using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;
using Trefoil.Rpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>The server side of <c>sync.proto</c>, through which peers merge assertions with this node.</summary>
internal static class SyncService
{
    /// <summary>Creates the RPC handlers.</summary>
    /// <param name="service">The local store.</param>
    /// <param name="cluster">The other owners, and the journal of the read barriers.</param>
    /// <param name="observe">Receives other nodes' acceptance times, so that later local writes sort after
    /// them.</param>
    /// <param name="keep">Stores hints for an unreachable member: true once durable, false if full. Null for
    /// none.</param>
    /// <param name="turns">This node's repairs, for which repairs started by peers wait; null for none.</param>
    public static IReadOnlyList<RpcHandler> Handlers(
        AssertionService service, AssertionCluster cluster, Action<HybridTime> observe,
        Func<NodeId, IReadOnlyList<Record>, Task<bool>>? keep = null, SyncTurns? turns = null)
    {
        var assertions = new AssertionCalls(service, cluster, observe);
        var records = new RecordCalls(service, cluster.Barriers, observe, keep, turns);
        return
        [
            RpcHandler.Unary(SyncMethods.Gossip, assertions.GossipAsync),
            RpcHandler.Unary(SyncMethods.ExchangeRoots, assertions.ExchangeRootsAsync),
            RpcHandler.Unary(SyncMethods.FetchAssertions, assertions.FetchAsync),
            RpcHandler.Unary(SyncMethods.Ping, assertions.PingAsync),
            RpcHandler.Unary(SyncMethods.GetLeaves, assertions.GetLeavesAsync),
            RpcHandler.Unary(SyncMethods.GetSubtree, records.GetSubtreeAsync),
            RpcHandler.Streaming(SyncMethods.FetchRecords, records.FetchAsync),
            RpcHandler.Unary(SyncMethods.ScanRecords, records.ScanAsync),
            RpcHandler.Unary(SyncMethods.StoreRecords, records.StoreAsync),
        ];
    }
}
