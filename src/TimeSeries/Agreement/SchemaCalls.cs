using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>Answers other nodes that say something to all, or compare what was said.</summary>
/// <param name="here">Answers for this node.</param>
internal sealed class SchemaCalls(SchemaAnswers here)
{
    /// <summary>For the server of this node.</summary>
    public IReadOnlyList<RpcHandler> Handlers =>
    [
        RpcHandler.Unary(PointMethods.MergeSchema, MergeAsync),
        RpcHandler.Unary(PointMethods.GetSchemaDigests, GetDigestsAsync),
        RpcHandler.Unary(PointMethods.GetSchema, GetAsync),
    ];

    private static GrpcStatus Malformed => new(GrpcCode.InvalidArgument, "the request has invalid Merkle tree indexes");

    private async Task<RpcAnswer<MergeSchemaResponse>> MergeAsync(MergeSchemaRequest request, CancellationToken ended)
    {
        if (await here.TakeAsync([.. request.Records.Select(record => record.Memory)]) is not { } taken)
        {
            return new GrpcStatus(GrpcCode.Unavailable, "the write queue is full, or the server is shutting down: try again");
        }

        // What does not fit comes by comparison.
        return new MergeSchemaResponse
        {
            Changed = (uint)taken.Changed,
            Newer = { SchemaMessages.Write(taken.Newer).FirstOrDefault()?.Records ?? [] },
            Errors = { taken.Errors },
        };
    }

    private async Task<RpcAnswer<GetSchemaDigestsResponse>> GetDigestsAsync(GetSchemaDigestsRequest request, CancellationToken ended) =>
        SchemaMessages.Read(request) is not { } question ? Malformed
        : await here.AnswerAsync(question) is var answer && answer is SyncAnswer.Subtree subtree ? SchemaMessages.Write(subtree)
        : Refuse(answer);

    private async Task<RpcAnswer<GetSchemaResponse>> GetAsync(GetSchemaRequest request, CancellationToken ended) =>
        SchemaMessages.Read(request) is not { } question ? Malformed
        : await here.AnswerAsync(question) is var answer && answer is SyncAnswer.Fetched fetched ? SchemaMessages.Write(fetched)
        : Refuse(answer);

    private static GrpcStatus Refuse(SyncAnswer answer) => new(GrpcCode.Unavailable, ((SyncAnswer.Refused)answer).Reason);
}
