using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Rpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>The calls of <c>sync.proto</c>.</summary>
internal static class SyncMethods
{
    private const string Service = "stemedb.sync.v1.SyncService";

    public static readonly RpcMethod<GossipRequest, GossipResponse> Gossip = new(Service, "Gossip", RpcRight.WriteClaims);
    public static readonly RpcMethod<RootExchangeRequest, RootExchangeResponse> ExchangeRoots = new(Service, "ExchangeRoots", RpcRight.ReadClaims);
    public static readonly RpcMethod<FetchRequest, FetchResponse> FetchAssertions = new(Service, "FetchAssertions", RpcRight.ReadClaims);
    public static readonly RpcMethod<PingRequest, PingResponse> Ping = new(Service, "Ping", RpcRight.ReadClaims);
    public static readonly RpcMethod<GetLeavesRequest, GetLeavesResponse> GetLeaves = new(Service, "GetLeaves", RpcRight.ReadClaims);
    public static readonly RpcMethod<SubtreeRequest, SubtreeResponse> GetSubtree = new(Service, "GetSubtree", RpcRight.Peer);
    public static readonly RpcMethod<FetchRecordsRequest, FetchRecordsResponse> FetchRecords = new(Service, "FetchRecords", RpcRight.Peer);
    public static readonly RpcMethod<ScanRecordsRequest, ScanRecordsResponse> ScanRecords =
        new(Service, "ScanRecords", RpcRight.Peer);
    public static readonly RpcMethod<StoreRecordsRequest, StoreRecordsResponse> StoreRecords = new(Service, "StoreRecords", RpcRight.Peer);
}
