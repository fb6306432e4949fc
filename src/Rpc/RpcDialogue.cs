using Google.Protobuf;
using Grpc.Core;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>
/// One call in which requests and responses alternate. That costs far less than a call for each request.
/// </summary>
/// <remarks>It has one user at a time, who disposes it after the first failure.</remarks>
internal sealed class RpcDialogue<TRequest, TResponse>(
    AsyncDuplexStreamingCall<RequestBytes, TResponse> call, TimeProvider time)
    : IDisposable
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage<TResponse>, new()
{
    private readonly long _opened = time.GetTimestamp();

    public TimeSpan Age => time.GetElapsedTime(_opened);

    public int Requests { get; private set; }

    public async Task<RpcAnswer<TResponse>> AskAsync(TRequest request, TimeSpan within)
    {
        Requests++;
        using var message = new RequestBytes(request);
        using var deadline = new CancellationTokenSource(within, time);
        using var abort = deadline.Token.Register(call.Dispose);
        try
        {
            // If the peer has ended the call, reading gives its status.
            await call.RequestStream.WriteAsync(message).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await call.ResponseStream.MoveNext(CancellationToken.None)
                ? call.ResponseStream.Current
                : new GrpcStatus(GrpcCode.Unavailable, "the peer has ended the call");
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException or IOException or InvalidOperationException)
        {
            return deadline.IsCancellationRequested ? new GrpcStatus(GrpcCode.DeadlineExceeded, "there was no answer in time")
                : new GrpcStatus(GrpcCode.Unavailable, error.Message);
        }
    }

    public void Dispose() => call.Dispose();
}
