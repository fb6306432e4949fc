using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Google.Protobuf;
using Trefoil.Drivers.Peers;
using Trefoil.Primitives;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>Calls peers: a connection to each, opened when it is needed and kept, with any number of calls on it. Any thread.</summary>
/// <remarks>A peer that is away is a status (<see cref="GrpcCode.Unavailable"/>), and so is a deadline that ends; only who cancels gets an exception.</remarks>
public sealed class RpcClient : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    /// <summary>So often a connection with calls on it is asked whether it is still there, and so long the answer may take.</summary>
    private static readonly TimeSpan Ping = TimeSpan.FromSeconds(5);

    private readonly CallProof _proof;
    private readonly TimeProvider _time;
    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        ConnectCallback = ConnectAsync,
        ConnectTimeout = ConnectTimeout,
        EnableMultipleHttp2Connections = true,
        InitialHttp2StreamWindowSize = 8 << 20,
        KeepAlivePingDelay = Ping,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        KeepAlivePingTimeout = Ping,
        PooledConnectionIdleTimeout = IdleTimeout,
        UseCookies = false,
        UseProxy = false,
    });

    /// <param name="proof">Of the cluster's secret.</param>
    /// <param name="time">Deadlines run on it.</param>
    public RpcClient(CallProof proof, TimeProvider time) => (_proof, _time) = (proof, time);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>Asks, and gets one answer.</summary>
    /// <param name="peer">Its <c>rpc_port</c>.</param>
    /// <param name="method">What to call.</param>
    /// <param name="request">The question.</param>
    /// <param name="within">How long the answer may take; the peer is told.</param>
    /// <param name="cancellation">Nobody wants to know any more: it throws.</param>
    public async Task<RpcAnswer<TResponse>> CallAsync<TRequest, TResponse>(
        HostPort peer, RpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan within, CancellationToken cancellation)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        TResponse? answer = null;
        var status = await StreamAsync(peer, method, request, message => answer = message, within, cancellation);
        return !status.IsOk ? status
            : answer is not null ? answer
            : new GrpcStatus(GrpcCode.Internal, $"{peer} answered {method.Name} with neither a message nor a reason");
    }

    /// <summary>Asks, and is shown each message of the answer as it comes; then what it ended with.</summary>
    /// <param name="peer">Its <c>rpc_port</c>.</param>
    /// <param name="method">What to call.</param>
    /// <param name="request">The question.</param>
    /// <param name="take">Told of one message after the other; the next is read after it.</param>
    /// <param name="within">How long all of it may take; the peer is told.</param>
    /// <param name="cancellation">Nobody wants to know any more: it throws.</param>
    public Task<GrpcStatus> StreamAsync<TRequest, TResponse>(
        HostPort peer, RpcMethod<TRequest, TResponse> method, TRequest request, Action<TResponse> take, TimeSpan within, CancellationToken cancellation)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        ArgumentNullException.ThrowIfNull(take);
        ValueTask Take(TResponse message)
        {
            take(message);
            return ValueTask.CompletedTask;
        }

        return StreamAsync(peer, method, request, Take, within, cancellation);
    }

    /// <summary>The same for who may not have room for the next message yet: while it waits the peer does, once some megabytes are on their way.</summary>
    public async Task<GrpcStatus> StreamAsync<TRequest, TResponse>(
        HostPort peer, RpcMethod<TRequest, TResponse> method, TRequest request, Func<TResponse, ValueTask> take, TimeSpan within, CancellationToken cancellation)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        ArgumentNullException.ThrowIfNull(method);
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(take);
        using var deadline = new CancellationTokenSource(within, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        try
        {
            using var message = Request(peer, method, request, within);
            using var response = await _http.SendAsync(message, ended.Token);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                return new GrpcStatus(GrpcCode.Unavailable, $"{peer} answered {method.Name} with HTTP {(int)response.StatusCode}, not as a gRPC server");
            }

            if (Status(response.Headers) is { } early)
            {
                return early;
            }

            var refusal = await ReadAsync(await response.Content.ReadAsStreamAsync(ended.Token), take, ended.Token);
            return !refusal.IsOk ? refusal
                : Status(response.TrailingHeaders) ?? new GrpcStatus(GrpcCode.Unavailable, $"{peer} broke off its answer to {method.Name}");
        }
        catch (Exception error) when (error is OperationCanceledException or HttpRequestException or IOException)
        {
            cancellation.ThrowIfCancellationRequested();
            return deadline.IsCancellationRequested
                ? new GrpcStatus(GrpcCode.DeadlineExceeded, $"{peer} did not answer {method.Name} within {within.TotalSeconds:0.###} s")
                : new GrpcStatus(GrpcCode.Unavailable, $"{peer} cannot be reached: {error.Message}");
        }
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ended)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, ended);
            PeerSockets.FailWhenSilent(socket);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private HttpRequestMessage Request<TRequest, TResponse>(HostPort peer, RpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan within)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var length = request.CalculateSize();
        if (length > GrpcFrame.MaxMessageBytes)
        {
            throw new ArgumentException($"A request of {length} bytes; the most is {GrpcFrame.MaxMessageBytes}: send it in parts.", nameof(request));
        }

        var body = new byte[GrpcFrame.HeaderSize + length];
        GrpcFrame.WriteHeader(body, length);
        request.WriteTo(body.AsSpan(GrpcFrame.HeaderSize));
        var message = new HttpRequestMessage(HttpMethod.Post, $"http://{peer}{method.Path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(RpcServer.ContentType) } },
        };
        message.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        message.Headers.TryAddWithoutValidation(GrpcTimeout.Header, GrpcTimeout.Write(within));
        if (method.IsForMembers && _proof.Of(method.Path, new ReadOnlySequence<byte>(body, GrpcFrame.HeaderSize, length)) is { } shown)
        {
            message.Headers.TryAddWithoutValidation(CallProof.Header, shown);
        }

        return message;
    }

    private static async Task<GrpcStatus> ReadAsync<TResponse>(Stream body, Func<TResponse, ValueTask> take, CancellationToken ended)
        where TResponse : class, IMessage<TResponse>, new()
    {
        var header = new byte[GrpcFrame.HeaderSize];
        while (true)
        {
            var count = await body.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, ended);
            if (count < header.Length)
            {
                return count == 0 ? GrpcStatus.Ok : new GrpcStatus(GrpcCode.Unavailable, "the answer ended within a message");
            }

            var refusal = GrpcFrame.ReadHeader(header, out var length);
            if (!refusal.IsOk)
            {
                return refusal;
            }

            var bytes = ArrayPool<byte>.Shared.Rent(length);
            try
            {
                await body.ReadExactlyAsync(bytes.AsMemory(0, length), ended);
                var message = new TResponse();
                message.MergeFrom(bytes.AsSpan(0, length));
                await take(message);
            }
            catch (InvalidProtocolBufferException error)
            {
                return new GrpcStatus(GrpcCode.Internal, $"the answer is no {typeof(TResponse).Name}: {error.Message}");
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(bytes);
            }
        }
    }

    private static GrpcStatus? Status(HttpResponseHeaders headers) =>
        headers.TryGetValues(GrpcStatus.CodeHeader, out var codes)
            ? GrpcStatus.Read(codes.First(), headers.TryGetValues(GrpcStatus.MessageHeader, out var messages) ? messages.First() : null)
            : null;
}
