using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Rpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>What a node answers to others that unite their assertions with its own: every call of <c>sync.proto</c>.</summary>
public static class SyncService
{
    /// <summary>The handlers of a server.</summary>
    /// <param name="service">Where records are kept.</param>
    /// <param name="cluster">Those who keep the rest; null: nobody.</param>
    /// <param name="observe">Takes in when others accepted something, so that what is accepted here later stands behind it.</param>
    /// <param name="keep">Keeps records for a member that is away, true once they are durable, false if there is no room. Null: none are kept.</param>
    /// <param name="turns">Comparisons of this node, for which those that others begin wait; null: there are none.</param>
    public static IReadOnlyList<RpcHandler> Handlers(
        AssertionService service, AssertionCluster? cluster, Action<HybridTime> observe, Func<NodeId, IReadOnlyList<Record>, Task<bool>>? keep = null,
        SyncTurns? turns = null)
    {
        var (assertions, records) = (new AssertionCalls(service, cluster, observe), new RecordCalls(service, observe, keep, turns));
        return
        [
            RpcHandler.Unary(SyncMethods.Gossip, assertions.GossipAsync),
            RpcHandler.Unary(SyncMethods.ExchangeRoots, assertions.ExchangeRootsAsync),
            RpcHandler.Unary(SyncMethods.FetchAssertions, assertions.FetchAsync),
            RpcHandler.Unary(SyncMethods.Ping, assertions.PingAsync),
            RpcHandler.Unary(SyncMethods.GetLeaves, assertions.GetLeavesAsync),
            RpcHandler.Unary(SyncMethods.GetSubtree, records.GetSubtreeAsync),
            RpcHandler.Streaming(SyncMethods.FetchRecords, records.FetchAsync),
            RpcHandler.Unary(SyncMethods.StoreRecords, records.StoreAsync),
        ];
    }
}
