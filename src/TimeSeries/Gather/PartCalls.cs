using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Asks a node for its part of a query, and answers such questions from local points. Any thread.</summary>
internal sealed class PartCalls : IDisposable
{
    private readonly Func<ShardRouter> _router;
    private readonly RpcClient _calls;
    private readonly TimeSpan _timeout;
    private readonly PartAnswers _answers;
    private readonly QuestionService _service;

    /// <summary><paramref name="limits"/> apply to each statement, here and on every queried node.</summary>
    public PartCalls(
        TimeSeriesStore store, QueryLimits limits, Func<ShardRouter> router, Func<bool> hasCaughtUp, RpcClient calls,
        TimeProvider time)
    {
        (_router, _calls, _timeout) = (router, calls, limits.Timeout);
        Running = Gatherer.NewRunning(router, time);
        _answers = new PartAnswers(store, limits, hasCaughtUp) { Running = Running };
        _service = new QuestionService(_answers, router);
    }

    /// <summary>The queries that this node coordinates, which other nodes can list and end.</summary>
    public RunningQueries Running { get; }

    /// <summary>The RPC handlers that serve other nodes.</summary>
    public IReadOnlyList<RpcHandler> Handlers => [RpcHandler.Streaming(QuestionService.Ask, _service.AnswerAsync)];

    /// <summary>Queries a node. <paramref name="news"/> is called when more has arrived.</summary>
    public PartStream Open(NodeId node, Messages.Question question, Action news, CancellationToken stop) =>
        node == _router().Self
            ? new LocalParts(_answers.Answer(question, stop))
            : new RemoteParts((asked, take, ended) => CallAsync(node, asked, take, ended), question, news, stop);

    public void Dispose() => _service.Dispose();

    private async Task<GrpcStatus> CallAsync(
        NodeId node, Messages.Question question, Func<Messages.Piece, ValueTask> take, CancellationToken stop) =>
        _router().Find(node) is { } peer
            ? await _calls.StreamAsync(peer.Rpc, QuestionService.Ask, question, take, _timeout, stop)
            : new GrpcStatus(GrpcCode.Unavailable, "it has left the cluster");
}
