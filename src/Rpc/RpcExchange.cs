using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Trefoil.Wire;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>The server side of one call: what Trefoil adds around the gRPC library's handling of it.</summary>
internal sealed class RpcExchange(
    HttpContext context, RpcGuard guard, RpcRight right, Action<Exception> faulted, Func<GrpcStatus> whyEnded,
    CancellationToken ended)
{
    private static readonly AsyncLocal<RpcExchange> Ambient = new();
    private volatile bool _hasRequest;
    private byte[]? _borrowed;
    private RpcDenial? _denial; // stands unless the message proves that a node sent it

    /// <summary>The call being served. The library gives a marshaller no other way to reach it.</summary>
    public static RpcExchange Current => Ambient.Value!;

    /// <summary>Why the call is not served; null if it is. Only an authenticated caller is told.</summary>
    public string? Refusal { get; init; }

    /// <summary>Runs the library's endpoint for the call. Returns a status only if the call was refused first.</summary>
    public async Task<GrpcStatus?> ServeAsync(RequestDelegate endpoint, bool isStandard)
    {
        Ambient.Value = this;

        // Reflection does not pass through Parse, so its denial cannot wait for the message.
        _denial = await guard.CheckAsync(context, right);
        if (_denial is not null && (isStandard || !guard.MayBePeer(context)))
        {
            return guard.Refuse(context, _denial);
        }

        // The library reads the request without a cancellation token.
        using var abort = ended.Register(() =>
        {
            if (!_hasRequest)
            {
                context.Abort();
            }
        });
        await endpoint(context);
        if (_borrowed is not null)
        {
            Buffers.Release(_borrowed);
        }

        if (!_hasRequest && !context.Response.HasStarted)
        {
            ExplainUnreadRequest(context.Response.Headers);
        }

        return null;
    }

    /// <summary>Checks the HMAC over the bytes as they were sent, then parses them.</summary>
    public TRequest Parse<TRequest>(
        string name, in ReadOnlySequence<byte> message, Func<ArraySegment<byte>, TRequest>? parseInPlace)
        where TRequest : IMessage, new()
    {
        if (_denial is not null && !guard.IsPeer(context, message))
        {
            throw Failure(guard.Refuse(context, _denial));
        }

        if (Refusal is not null)
        {
            throw Failure(new(GrpcCode.Unavailable, Refusal));
        }

        _denial = null; // The HMAC of a dialogue covers its first request.
        try
        {
            if (parseInPlace is not null)
            {
                _borrowed = Buffers.Rent((int)message.Length);
                message.CopyTo(_borrowed);
                return parseInPlace(new(_borrowed, 0, (int)message.Length));
            }

            var request = new TRequest();
            request.MergeFrom(message);
            return request;
        }
        catch (InvalidProtocolBufferException error)
        {
            throw Failure(new(GrpcCode.InvalidArgument, $"invalid request message for {name}: {error.Message}"));
        }
    }

    /// <summary>Writes a response. One that exceeds the size limit is a fault of its handler.</summary>
    public void Serialize(IMessage message, SerializationContext output, bool mayBeLong)
    {
        var length = message.CalculateSize();
        if (length > GrpcFrame.MaxMessageBytes && !mayBeLong)
        {
            throw Fault(new InvalidOperationException(
                $"A response of {length} bytes exceeds the limit of {GrpcFrame.MaxMessageBytes}."));
        }

        output.SetPayloadLength(length);
        message.WriteTo(output.GetBufferWriter());
        output.Complete();
    }

    /// <summary>Runs a handler and throws any outcome but OK as the library expects it.</summary>
    public async Task RunAsync(Func<CancellationToken, Task<GrpcStatus>> handler)
    {
        _hasRequest = true;
        GrpcStatus status;
        try
        {
            status = await handler(ended);
        }
        catch (OperationCanceledException)
        {
            status = whyEnded();
        }
        catch (Exception error) when (error is not (OutOfMemoryException or RpcException))
        {
            throw Fault(error);
        }

        if (!status.IsOk)
        {
            throw Failure(status);
        }
    }

    /// <summary>Sends one message of a stream. A broken connection cancels the call and is not a fault.</summary>
    public async ValueTask SendAsync<TResponse>(IServerStreamWriter<TResponse> stream, TResponse message)
    {
        try
        {
            ended.ThrowIfCancellationRequested();
            await stream.WriteAsync(message, ended);
        }
        catch (Exception error) when (error is IOException || context.RequestAborted.IsCancellationRequested)
        {
            throw new OperationCanceledException("The connection broke.", error);
        }
    }

    /// <summary>Reads a further request of a dialogue. False at its end, also if the connection has broken.</summary>
    public async ValueTask<bool> ReceiveAsync<TRequest>(IAsyncStreamReader<TRequest> stream)
    {
        try
        {
            return await stream.MoveNext(ended);
        }
        catch (Exception error) when (error is IOException || context.RequestAborted.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>The library calls a malformed request INTERNAL, and one of 2 GiB or more UNKNOWN without a reason.</summary>
    private static void ExplainUnreadRequest(IHeaderDictionary headers)
    {
        var code = headers[GrpcStatus.CodeHeader];
        if (code == $"{(int)GrpcCode.Internal}")
        {
            headers[GrpcStatus.CodeHeader] = $"{(int)GrpcCode.InvalidArgument}";
        }
        else if (code == $"{(int)GrpcCode.Unknown}")
        {
            headers[GrpcStatus.CodeHeader] = $"{(int)GrpcCode.ResourceExhausted}";
            headers[GrpcStatus.MessageHeader] = $"a message has at most {GrpcFrame.MaxMessageBytes} bytes";
        }
    }

    private static RpcException Failure(GrpcStatus status) => new(new Status(
        (StatusCode)status.Code, status.Message[..Math.Min(status.Message.Length, GrpcStatus.MaxMessageLength)]));

    private RpcException Fault(Exception error)
    {
        faulted(error);
        return Failure(new(GrpcCode.Internal, "internal error; see the server's log"));
    }
}
