using System.Net;
using System.Net.Sockets;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Http;
using Trefoil.Storage.Files;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>Answers gRPC calls on connections that others accept: a Kestrel host of its own, for HTTP/2.</summary>
/// <remarks>The port belongs to the transport between nodes, whose threads wait for nobody; whoever begins with HTTP/2 on it is handed over to here.</remarks>
internal sealed class RpcServer : IAsyncDisposable
{
    /// <summary>Connections at once; one more is closed.</summary>
    public const int MaxConnections = 1024;

    /// <summary>Calls at once; one more is refused with <see cref="GrpcCode.ResourceExhausted"/>. With the longest message each, a gigabyte.</summary>
    public const int MaxCalls = 256;

    internal const string ContentType = "application/grpc";

    /// <summary>
    /// Read barriers wait for writes, so they must not take the places of those. Their messages are short.
    /// </summary>
    private const int MaxBarrierCalls = 2048, MaxBarrierBytes = 512 << 10;

    private const string BarrierPrefix = "/trefoil.barriers.";

    private const int WindowBytes = 8 << 20; // of a connection and of a call: a message of the greatest length comes without a pause

    private static readonly TimeSpan LongestBarrierCall = TimeSpan.FromMinutes(1);

    private readonly RpcGuard _guard;
    private readonly ICallFilter _filter;
    private readonly TimeProvider _time;
    private readonly Action<Exception> _faulted;
    private readonly CancellationTokenSource _stopping = new();
    private readonly AcceptedSockets _sockets = new(NullLoggerFactory.Instance);
    private readonly SemaphoreSlim _calls = new(MaxCalls);
    private readonly SemaphoreSlim _standardCalls = new(MaxCalls); // health watchers must not crowd out peers
    private readonly SemaphoreSlim _barrierCalls = new(MaxBarrierCalls);
    private RpcRoutes _routes = null!;
    private HttpHost _host = null!;
    private bool _isDisposed;

    private RpcServer(RpcGuard guard, ICallFilter filter, TimeProvider time, Action<Exception> faulted) =>
        (_guard, _filter, _time, _faulted) = (guard, filter, time, faulted);

    /// <summary>Starts to answer what is added; it binds nothing.</summary>
    /// <param name="port">Where the sockets that it is given are accepted: for messages only.</param>
    /// <param name="guard">Checks the callers' rights.</param>
    /// <param name="filter">Refuses calls for other reasons.</param>
    /// <param name="time">Deadlines run on it.</param>
    /// <param name="faulted">Told of an exception that a call ended in.</param>
    /// <param name="cancellation">Of the start.</param>
    public static async Task<RpcServer> StartAsync(
        IPEndPoint port, RpcGuard guard, ICallFilter filter, TimeProvider time, Action<Exception> faulted,
        CancellationToken cancellation)
    {
        var server = new RpcServer(guard, filter, time, faulted);
        var host = new HttpHostOptions(port, server._sockets, server.Listen)
        {
            Limits = limits =>
            {
                limits.MaxConcurrentConnections = MaxConnections;
                limits.Http2.MaxStreamsPerConnection = MaxCalls;
                limits.Http2.InitialConnectionWindowSize = limits.Http2.InitialStreamWindowSize = WindowBytes;
            },
            Services = services => services.AddGrpc().Services.PostConfigure<GrpcServiceOptions>(grpc =>
            {
                grpc.MaxReceiveMessageSize = GrpcFrame.MaxMessageBytes;
                grpc.CompressionProviders.Clear();
            }),
            Application = app =>
            {
                server._routes = new RpcRoutes(app.ApplicationServices);
                server.Add(new StandardServices(server._routes, () => filter.Refusal is null, time).Handlers);
                app.Run(server.HandleAsync);
            },
        };
        server._host = await HttpHost.StartAsync(host, cancellation);
        return server;
    }

    /// <summary>Answers these methods too from now on; until then they are <see cref="GrpcCode.Unimplemented"/>. One thread adds.</summary>
    public void Add(IReadOnlyList<RpcHandler> handlers) => _routes.Add(handlers);

    /// <summary>Takes over a connection that begins with HTTP/2, of which nothing has been read. Any thread.</summary>
    public void Accept(Socket socket) => _sockets.Add(socket);

    /// <summary>Tells calls that they have ended, gives them a few seconds, closes every connection. Again it does nothing.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }

        await _stopping.CancelAsync();
        await _host.DisposeAsync();
        _stopping.Dispose();
    }

    private void Listen(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http2;
        if (_guard.Security.Tls is not null)
        {
            listen.Use(next => connection => RpcTls.ServeAsync(connection, next, _guard.Security));
        }
    }

    /// <summary>
    /// A dialogue is idle between its requests, so a deadline takes the place of the minimum data rate.
    /// </summary>
    private static void LimitBarrierCall(HttpContext context)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxBarrierBytes;
        context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        var headers = context.Request.Headers;
        if (!GrpcTimeout.TryRead($"{headers[GrpcTimeout.Header]}", out var asked) || asked > LongestBarrierCall)
        {
            headers[GrpcTimeout.Header] = GrpcTimeout.Write(LongestBarrierCall);
        }
    }

    private async Task HandleAsync(HttpContext context)
    {
        Priorities.LowerPoolThread();
        if (!HttpMethods.IsPost(context.Request.Method) || context.Request.ContentType?.StartsWith(ContentType, StringComparison.Ordinal) != true)
        {
            context.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
            return;
        }

        var path = context.Request.Path.Value ?? "";
        var isStandard = path.StartsWith(StandardServices.PathPrefix, StringComparison.Ordinal);
        var (calls, limit) = (isStandard ? _standardCalls : _calls, MaxCalls);
        if (path.StartsWith(BarrierPrefix, StringComparison.Ordinal))
        {
            (calls, limit) = (_barrierCalls, MaxBarrierCalls);
            LimitBarrierCall(context);
        }

        if (!calls.Wait(0))
        {
            Refuse(context, new(GrpcCode.ResourceExhausted, $"too many concurrent calls (limit {limit}); try again"));
            return;
        }

        try
        {
            var refusal = !isStandard && _filter.Refusal is { } reason ? new GrpcStatus(GrpcCode.Unavailable, reason)
                : _routes.Find(path) is var (endpoint, right) ? await AnswerAsync(context, endpoint, right, isStandard)
                : new GrpcStatus(GrpcCode.Unimplemented, $"there is no {context.Request.Path} here");
            if (refusal is { } status)
            {
                Refuse(context, status);
            }
        }
        finally
        {
            calls.Release();
        }
    }

    private async Task<GrpcStatus?> AnswerAsync(HttpContext context, RequestDelegate endpoint, RpcRight right, bool isStandard)
    {
        var (isLimited, left) = (false, TimeSpan.Zero);
        if (context.Request.Headers[GrpcTimeout.Header] is [{ } text] && !(isLimited = GrpcTimeout.TryRead(text, out left)))
        {
            return new GrpcStatus(GrpcCode.InvalidArgument, $"{GrpcTimeout.Header} '{text}' is not up to eight digits and one of H M S m u n");
        }

        // The library would run the deadline on the system clock, not on this server's.
        context.Request.Headers.Remove(GrpcTimeout.Header);
        using var deadline = isLimited && left < MaxTimer ? new CancellationTokenSource(left, _time) : new CancellationTokenSource();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, deadline.Token, _stopping.Token);
        var caller = context.Request.Headers[RpcClient.CallerHeader].ToString();
        var exchange = new RpcExchange(context, _guard, right, _faulted, WhyEnded, ended.Token)
        {
            Refusal = isStandard ? null : _filter.RefusalOf(context.Request.Path.Value!, caller),
        };
        return await exchange.ServeAsync(endpoint, isStandard);

        // Kestrel may throw before it cancels the request's token, so that token is not asked.
        GrpcStatus WhyEnded() =>
            deadline.IsCancellationRequested ? new GrpcStatus(GrpcCode.DeadlineExceeded, $"deadline exceeded after {left.TotalSeconds:0.###} s")
            : _stopping.IsCancellationRequested ? new GrpcStatus(GrpcCode.Unavailable, "the server is stopping")
            : new GrpcStatus(GrpcCode.Cancelled, "the caller disconnected");
    }

    /// <summary>Timers take no more; a call that may last longer has no deadline.</summary>
    private static readonly TimeSpan MaxTimer = TimeSpan.FromDays(40);

    /// <summary>Sends a trailers-only response.</summary>
    private static void Refuse(HttpContext context, GrpcStatus status)
    {
        context.Response.ContentType = ContentType;
        context.Response.Headers[GrpcStatus.CodeHeader] = status.CodeText;
        context.Response.Headers[GrpcStatus.MessageHeader] = status.MessageText;
    }
}
