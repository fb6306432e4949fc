using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Trefoil.Hosting.Peers;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>Calls peers: a connection to each, opened when it is needed and kept, with any number of calls on it. Any thread.</summary>
/// <remarks>A peer that is away is a status (<see cref="GrpcCode.Unavailable"/>), and so is a deadline that ends; only who cancels gets an exception.</remarks>
internal sealed class RpcClient : IDisposable
{
    /// <summary>Describes the caller.</summary>
    internal const string CallerHeader = "trefoil-node";

    /// <summary>Channels kept; one more empties the table. They share the handler's connections and own none.</summary>
    private const int MaxChannels = 4096;

    /// <summary>Becomes grpc-timeout, which the library sends only for a deadline on the system clock.</summary>
    private const string TimeoutEntry = "trefoil-timeout";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    /// <summary>So often a connection with calls on it is asked whether it is still there, and so long the answer may take.</summary>
    private static readonly TimeSpan Ping = TimeSpan.FromSeconds(5);

    private readonly CallProof _proof;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<(HostPort Peer, bool HasLongResponses), CallInvoker> _channels = [];
    private readonly ConcurrentDictionary<object, IMethod> _methods = []; // a channel caches by instance
    private readonly PeerSecurity? _tls; // null if calls are plaintext
    private readonly HttpClient _http;
    private readonly Func<string> _caller;

    /// <param name="proof">Of the cluster's secret.</param>
    /// <param name="time">Deadlines run on it.</param>
    /// <param name="security">The certificates for TLS; null for none.</param>
    /// <param name="caller">Describes the node that calls.</param>
    public RpcClient(CallProof proof, TimeProvider time, PeerSecurity? security, Func<string> caller)
    {
        _caller = caller;
        (_proof, _time, _tls) = (proof, time, security is { Tls.DialsTls: true } ? security : null);
        _http = new(new TimeoutHandler(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            ConnectCallback = _tls is null ? ConnectAsync : ConnectWithTlsAsync,
            ConnectTimeout = _tls is null ? ConnectTimeout : TlsGate.Deadline,
            EnableMultipleHttp2Connections = true,
            InitialHttp2StreamWindowSize = 8 << 20,
            KeepAlivePingDelay = Ping,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            KeepAlivePingTimeout = Ping,
            PooledConnectionIdleTimeout = IdleTimeout,
            UseCookies = false,
            UseProxy = false,
        }))
        { Timeout = Timeout.InfiniteTimeSpan };
    }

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
            : new GrpcStatus(GrpcCode.Internal, $"{peer} answered {method.Name} without a message or a status");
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
        using var deadline = new CancellationTokenSource(within, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        using var message = new RequestBytes(request);
        var headers = HeadersOf(method.Path, message, within);
        var bound = (Method<RequestBytes, TResponse>)_methods.GetOrAdd(
            method, static (_, known) => Describe<TResponse>(known.Service, known.Name), method);
        try
        {
            using var call = ChannelTo(peer, method.HasLongResponses).AsyncServerStreamingCall(
                bound, host: null, new CallOptions(headers, cancellationToken: ended.Token), message);
            while (await call.ResponseStream.MoveNext(ended.Token))
            {
                await take(call.ResponseStream.Current);
            }

            return GrpcStatus.Ok;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException or IOException)
        {
            cancellation.ThrowIfCancellationRequested();

            // A status that the peer sent has no local exception behind it.
            return (error is RpcException failed ? failed.Status.DebugException ?? failed : error) switch
            {
                _ when deadline.IsCancellationRequested =>
                    new(GrpcCode.DeadlineExceeded, $"{peer} did not answer {method.Name} within {within.TotalSeconds:0.###} s"),
                RpcException { Status: var sent } =>
                    new((GrpcCode)sent.StatusCode, sent.Detail[..Math.Min(sent.Detail.Length, GrpcStatus.MaxMessageLength)]),
                InvalidProtocolBufferException cause =>
                    new(GrpcCode.Internal, $"the response is not a valid {typeof(TResponse).Name}: {cause.Message}"),
                var cause => new(GrpcCode.Unavailable, $"{peer} cannot be reached: {cause.Message}"),
            };
        }
    }

    /// <summary>
    /// Begins a dialogue, whose first request must be <paramref name="first"/>. The peer ends it after its lifetime.
    /// </summary>
    internal RpcDialogue<TRequest, TResponse> OpenDialogue<TRequest, TResponse>(
        HostPort peer, RpcMethod<TRequest, TResponse> method, TRequest first, TimeSpan lifetime)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        using var message = new RequestBytes(first);
        var headers = HeadersOf(method.Path, message, lifetime);
        var bound = (Method<RequestBytes, TResponse>)_methods.GetOrAdd(
            method, static (_, known) =>
                Describe<TResponse>(known.Service, known.Name, MethodType.DuplexStreaming), method);
        var channel = ChannelTo(peer, method.HasLongResponses);
        return new(channel.AsyncDuplexStreamingCall(bound, host: null, new CallOptions(headers)), _time);
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ended)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, ended);
            PeerSockets.FailWhenSilent(socket);
            _ = socket.RemoteEndPoint; // Caches it, for the reason that TlsDialer gives.
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async ValueTask<Stream> ConnectWithTlsAsync(SocketsHttpConnectionContext context, CancellationToken ended)
    {
        using var connecting = CancellationTokenSource.CreateLinkedTokenSource(ended);
        connecting.CancelAfter(ConnectTimeout);
        var connection = await ConnectAsync(context, connecting.Token);
        return await RpcTls.DialAsync(connection, context.DnsEndPoint.Host.Trim('[', ']'), _tls!, ended);
    }

    /// <summary>A unary call is the same on the wire as a stream of one message.</summary>
    private static Method<RequestBytes, TResponse> Describe<TResponse>(
        string service, string name, MethodType type = MethodType.ServerStreaming)
        where TResponse : IMessage, new()
    {
        static void Write(RequestBytes message, SerializationContext output) => message.WriteTo(output);

        static TResponse Read(DeserializationContext input)
        {
            var message = new TResponse();
            message.MergeFrom(input.PayloadAsReadOnlySequence());
            return message;
        }

        return new(
            type, service, name,
            new(Write, _ => throw new NotSupportedException()), new((_, _) => throw new NotSupportedException(), Read));
    }

    /// <summary>The request is serialized before the call, because the HMAC in the headers covers its bytes.</summary>
    private Metadata HeadersOf(string path, RequestBytes message, TimeSpan within)
    {
        Metadata headers = new() { { TimeoutEntry, GrpcTimeout.Write(within) }, { CallerHeader, _caller() } };
        if (_proof.Of(path, message.Bytes) is { } shown)
        {
            headers.Add(CallProof.Header, shown);
        }

        return headers;
    }

    private CallInvoker ChannelTo(HostPort peer, bool hasLongResponses) =>
        _channels.TryGetValue((peer, hasLongResponses), out var known) ? known : Open(peer, hasLongResponses);

    private CallInvoker Open(HostPort peer, bool hasLongResponses)
    {
        if (_channels.Count >= MaxChannels)
        {
            _channels.Clear();
        }

        int? limit = hasLongResponses ? null : GrpcFrame.MaxMessageBytes;
        return _channels[(peer, hasLongResponses)] = GrpcChannel.ForAddress(
            $"{(_tls is null ? "http" : "https")}://{peer}",
            new() { HttpClient = _http, MaxReceiveMessageSize = limit, CompressionProviders = [] })
            .CreateCallInvoker();
    }

    private sealed class TimeoutHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.TryAddWithoutValidation(GrpcTimeout.Header, request.Headers.NonValidated[TimeoutEntry].ToString());
            request.Headers.Remove(TimeoutEntry);

            // The library would report another server's 404 as UNIMPLEMENTED, as if a peer lacked the method.
            var response = await base.SendAsync(request, cancellationToken);
            using var failed = response.IsSuccessStatusCode ? null : response;
            return response.EnsureSuccessStatusCode();
        }
    }
}
