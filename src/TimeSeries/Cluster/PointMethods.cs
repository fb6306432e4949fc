using Google.Protobuf;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Cluster.Messages;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>The calls of <c>points.proto</c>.</summary>
internal static class PointMethods
{
    private const string Service = "trefoil.timeseries.v1.PointService";

    public static readonly RpcMethod<StorePointsRequest, StorePointsResponse> StorePoints =
        new(Service, "StorePoints", RpcRight.Peer) { ParseInPlace = ParseWrites };
    public static readonly RpcMethod<PointWrite, PointOutcome> AdmitPoints =
        new(Service, "AdmitPoints", RpcRight.Peer) { ParseInPlace = ParseWrite };
    public static readonly RpcMethod<GetDigestsRequest, GetDigestsResponse> GetDigests = new(Service, "GetDigests", RpcRight.Peer);
    public static readonly RpcMethod<GetGroupsRequest, GetGroupsResponse> GetGroups =
        new(Service, "GetGroups", RpcRight.Peer) { HasLongResponses = true };
    public static readonly RpcMethod<SchemaState, SchemaState> AwaitSchema = new(Service, "AwaitSchema", RpcRight.Peer);
    public static readonly RpcMethod<MergeSchemaRequest, MergeSchemaResponse> MergeSchema = new(Service, "MergeSchema", RpcRight.Peer);
    public static readonly RpcMethod<GetSchemaDigestsRequest, GetSchemaDigestsResponse> GetSchemaDigests = new(Service, "GetSchemaDigests", RpcRight.Peer);
    public static readonly RpcMethod<GetSchemaRequest, GetSchemaResponse> GetSchema = new(Service, "GetSchema", RpcRight.Peer);

    private static StorePointsRequest ParseWrites(ArraySegment<byte> bytes) => BorrowedFields.Parse<StorePointsRequest>(
        bytes, StorePointsRequest.WritesFieldNumber, (request, write) => request.Writes.Add(ParseWrite(write)));

    private static PointWrite ParseWrite(ArraySegment<byte> bytes) => BorrowedFields.Parse<PointWrite>(
        bytes, PointWrite.PointsFieldNumber, (write, points) => write.Points = UnsafeByteOperations.UnsafeWrap(points));
}
