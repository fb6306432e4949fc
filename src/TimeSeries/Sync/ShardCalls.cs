using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Answers other nodes that compare their shards with those here.</summary>
/// <param name="here">Answers for this node.</param>
/// <param name="asked">Told of who begins to compare, or goes on.</param>
/// <param name="map">Says which node this is, and what puts points into shards.</param>
internal sealed class ShardCalls(
    Func<ShardRequest, CancellationToken, Task<ShardAnswer>> here, Action<NodeId> asked, Func<ShardRouter> map)
{
    /// <summary>For the server of this node.</summary>
    public IReadOnlyList<RpcHandler> Handlers =>
    [
        RpcHandler.Unary(PointMethods.GetDigests, GetDigestsAsync),
        RpcHandler.Unary(PointMethods.GetGroups, GetGroupsAsync),
    ];

    private async Task<RpcAnswer<GetDigestsResponse>> GetDigestsAsync(GetDigestsRequest request, CancellationToken ended)
    {
        if (PointMessages.Mismatch(request.Placement, map().Placement) is { } mismatch)
        {
            return mismatch;
        }

        if (ShardMessages.Read(request) is not { } question)
        {
            return new GrpcStatus(GrpcCode.InvalidArgument, $"level is at most {(int)DigestLevel.Series}");
        }

        if (map().Self is var self && !question.IsFor(self))
        {
            return new GrpcStatus(GrpcCode.FailedPrecondition, $"this is node {self}, not {question.Addressee}");
        }

        if (request.Asker.Length == NodeId.Size)
        {
            asked(NodeId.Read(request.Asker.Span));
        }

        return await here(question, ended) is ShardAnswer.Digests digests ? ShardMessages.Write(digests) : Busy;
    }

    private async Task<RpcAnswer<GetGroupsResponse>> GetGroupsAsync(GetGroupsRequest request, CancellationToken ended)
    {
        if (request.Series.Count > ShardLimits.SeriesPerRequest)
        {
            return new GrpcStatus(
                GrpcCode.InvalidArgument,
                $"{request.Series.Count} series are asked for: the limit is {ShardLimits.SeriesPerRequest}");
        }

        return await here(ShardMessages.Read(request), ended) is ShardAnswer.Groups groups
            ? ShardMessages.Write(groups)
            : Busy;
    }

    private static GrpcStatus Busy => new(GrpcCode.Unavailable, "points cannot be read now: try again");
}
