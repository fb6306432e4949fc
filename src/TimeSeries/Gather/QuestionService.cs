using Google.Protobuf;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Answers the questions of other nodes.</summary>
/// <remarks>
/// What is computed takes a thread of its own and one of few places, and gives both back while a piece is on its way. So an answer that somebody reads slowly costs
/// memory only, and nodes that ask each other never wait in a circle.
/// </remarks>
/// <param name="answers">Computes them.</param>
/// <param name="router">Who keeps what.</param>
internal sealed class QuestionService(PartAnswers answers, Func<ShardRouter> router) : IDisposable
{
    /// <summary>The call of <c>questions.proto</c>.</summary>
    public static readonly RpcMethod<Messages.Question, Messages.Piece> Ask = new("trefoil.timeseries.v1.Questions", "Ask", RpcRight.Peer);

    /// <summary>Pieces that are computed at once; the others wait in line.</summary>
    private const int MaxAtOnce = 32;

    /// <summary>A piece is sent when it has so many bytes.</summary>
    private const int PieceBytes = 256 << 10;

    /// <summary>A long part goes in several messages.</summary>
    private const int MaxMessageBytes = 1 << 20;

    private readonly SemaphoreSlim _places = new(MaxAtOnce);
    private readonly DedicatedThreads _threads = new("query", WorkPriority.Request);

    /// <inheritdoc/>
    public void Dispose() => _places.Dispose();

    public async Task<GrpcStatus> AnswerAsync(Messages.Question question, Func<Messages.Piece, ValueTask> send, CancellationToken ended)
    {
        var map = router();
        if (PlacementCodec.Describe(map.Placement) is var placement && question.Placement != placement)
        {
            return new GrpcStatus(GrpcCode.FailedPrecondition, $"it has {placement}, and the coordinator has {question.Placement}: they must be the same on all nodes");
        }

        if (question.Shards.FirstOrDefault(shard => shard >= map.Shards.Count || !map.Holds((int)shard), uint.MaxValue) is not uint.MaxValue and var strange)
        {
            return new GrpcStatus(GrpcCode.FailedPrecondition, $"it does not own shard {strange}");
        }

        using var parts = answers.Answer(question, ended).GetEnumerator();
        var writer = new PartWriter();
        for (var hasMore = true; hasMore;)
        {
            await _places.WaitAsync(ended);
            try
            {
                await _threads.RunAsync(() =>
                {
                    hasMore = Compute(parts, writer);
                    return Task.CompletedTask;
                });
            }
            finally
            {
                _places.Release();
            }

            for (var sent = 0; sent < writer.Length; sent += MaxMessageBytes)
            {
                await send(new Messages.Piece { Data = UnsafeByteOperations.UnsafeWrap(writer.Written.Slice(sent, Math.Min(MaxMessageBytes, writer.Length - sent))) });
            }

            writer.Clear();
        }

        return GrpcStatus.Ok;
    }

    /// <summary>Computes some parts; false at the end.</summary>
    private static bool Compute(IEnumerator<Part> parts, PartWriter writer)
    {
        while (writer.Length < PieceBytes)
        {
            if (!parts.MoveNext())
            {
                return false;
            }

            writer.Write(parts.Current);
        }

        return true;
    }
}
