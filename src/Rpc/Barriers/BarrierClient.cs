using System.Collections.Concurrent;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc.Barriers.Messages;
using Trefoil.Sharding.Ranges;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc.Barriers;

/// <summary>
/// Makes the calls of <c>barriers.proto</c> for one data model. A failure is a result, not an exception.
/// </summary>
/// <param name="model">The data model.</param>
/// <param name="calls">Has connections of its own, so that polls do not queue behind data. This disposes it.</param>
/// <param name="addressOf">A peer's <c>rpc_port</c>; null if it is no member.</param>
internal sealed class BarrierClient(RangeKind model, RpcClient calls, Func<NodeId, HostPort?> addressOf) : IDisposable
{
    /// <summary>So many polls stay within the bytes that a server takes in one call.</summary>
    private const int DialoguePolls = 4096;

    /// <summary>A dialogue is replaced after this time, so that its credentials are checked again.</summary>
    private static readonly TimeSpan DialogueTime = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<HostPort, RpcDialogue<PollRequest, PollResponse>> _idle = [];

    /// <summary>Gives null while some members may not read frames. Polls are then calls.</summary>
    public Func<PollFrames?> Frames { get; init; } = static () => null;

    /// <summary>It does not block, and may end on a thread of the peer transport.</summary>
    public async Task<JournalPage?> PollAsync(BarrierEffect.Poll poll, TimeSpan within)
    {
        var request = BarrierCodec.Write(model, poll.Request);
        if (Frames() is { } frames && addressOf(poll.Peer) is { Port: > 0 } peer)
        {
            return await frames.PollAsync(peer, request, within) is { } page ? BarrierCodec.Read(page) : null;
        }

        var answer = await Task.Run(() => CallAsync(poll.Peer, address => PollAsync(address, request, within)));
        return answer.IsOk ? BarrierCodec.Read(answer.Message) : null;
    }

    public async Task<BarrierResult> PassAsync(BarrierRequest request)
    {
        var message = BarrierCodec.Write(model, request);
        var answer = await CallAsync(
            request.Owner, address =>
                calls.CallAsync(address, BarrierCodec.Pass, message, request.Within, CancellationToken.None));
        return answer.IsOk ? BarrierCodec.Read(answer.Message) : BarrierResult.Failed;
    }

    public void Dispose()
    {
        calls.Dispose();
        _idle.Values.ToList().ForEach(dialogue => dialogue.Dispose());
    }

    private async Task<RpcAnswer<PollResponse>> PollAsync(HostPort peer, PollRequest request, TimeSpan within)
    {
        if (_idle.TryRemove(peer, out var open))
        {
            // The peer may have restarted since the last poll, and then a new dialogue will work.
            var answer = await AskAsync(peer, open, request, within);
            if (answer.Status.Code != GrpcCode.Unavailable)
            {
                return answer;
            }
        }

        return await AskAsync(peer, calls.OpenDialogue(peer, BarrierCodec.Poll, request, 2 * DialogueTime), request, within);
    }

    private async Task<RpcAnswer<PollResponse>> AskAsync(
        HostPort peer, RpcDialogue<PollRequest, PollResponse> dialogue, PollRequest request, TimeSpan within)
    {
        var answer = await dialogue.AskAsync(request, within);
        var isKept = answer.IsOk && dialogue.Age < DialogueTime && dialogue.Requests < DialoguePolls
            && _idle.TryAdd(peer, dialogue);
        if (!isKept)
        {
            dialogue.Dispose();
        }

        return answer;
    }

    private async Task<RpcAnswer<TResponse>> CallAsync<TResponse>(
        NodeId peer, Func<HostPort, Task<RpcAnswer<TResponse>>> call)
        where TResponse : class
    {
        try
        {
            return addressOf(peer) is { Port: > 0 } address
                ? await call(address)
                : new GrpcStatus(GrpcCode.Unavailable, "it has left the cluster");
        }
        catch (ObjectDisposedException)
        {
            return new GrpcStatus(GrpcCode.Cancelled, "this node is shutting down");
        }
    }
}
