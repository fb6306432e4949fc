using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Http;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>Answers gRPC calls on connections that others accept: a Kestrel host of its own, HTTP/2 in clear text.</summary>
/// <remarks>The port belongs to the transport between nodes, whose threads wait for nobody; whoever begins with HTTP/2 on it is handed over to here.</remarks>
public sealed class RpcServer : IAsyncDisposable
{
    /// <summary>Connections at once; one more is closed.</summary>
    public const int MaxConnections = 1024;

    /// <summary>Calls at once; one more is refused with <see cref="GrpcCode.ResourceExhausted"/>. With the longest message each, a gigabyte.</summary>
    public const int MaxCalls = 256;

    internal const string ContentType = "application/grpc";

    private const int MaxCallsOfConnection = MaxCalls;
    private const int WindowBytes = 8 << 20; // of a connection and of a call: a message of the greatest length comes without a pause

    private readonly CallProof _proof;
    private readonly TimeProvider _time;
    private readonly Action<Exception> _faulted;
    private readonly CancellationTokenSource _stopping = new();
    private readonly AcceptedSockets _sockets = new(NullLoggerFactory.Instance);
    private HttpHost _host = null!;
    private volatile Dictionary<string, RpcHandler> _handlers = []; // replaced whole, looked up, never walked
    private int _calls;
    private bool _isDisposed;

    private RpcServer(CallProof proof, TimeProvider time, Action<Exception> faulted) =>
        (_proof, _time, _faulted) = (proof, time, faulted);

    /// <summary>Why every call gets <see cref="GrpcCode.Unavailable"/> now; null if calls are answered.</summary>
    internal Func<string?> Refusal { get; set; } = static () => null;

    /// <summary>Starts to answer what is added; it binds nothing.</summary>
    /// <param name="port">Where the sockets that it is given are accepted: for messages only.</param>
    /// <param name="proof">Of the cluster's secret.</param>
    /// <param name="time">Deadlines run on it.</param>
    /// <param name="faulted">Told of an exception that a call ended in.</param>
    /// <param name="cancellation">Of the start.</param>
    public static async Task<RpcServer> StartAsync(
        IPEndPoint port, CallProof proof, TimeProvider time, Action<Exception> faulted, CancellationToken cancellation)
    {
        var server = new RpcServer(proof, time, faulted);
        var host = new HttpHostOptions(port, server._sockets, listen => listen.Protocols = HttpProtocols.Http2)
        {
            Limits = limits =>
            {
                limits.MaxConcurrentConnections = MaxConnections;
                limits.Http2.MaxStreamsPerConnection = MaxCallsOfConnection;
                limits.Http2.InitialConnectionWindowSize = limits.Http2.InitialStreamWindowSize = WindowBytes;
            },
            Application = app => app.Run(server.HandleAsync),
        };
        server._host = await HttpHost.StartAsync(host, cancellation);
        return server;
    }

    /// <summary>Answers these methods too from now on; until then they are <see cref="GrpcCode.Unimplemented"/>. One thread adds.</summary>
    public void Add(IReadOnlyList<RpcHandler> handlers) =>
        _handlers = _handlers.Values.Concat(handlers).ToDictionary(handler => handler.Path);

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

    private async Task HandleAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method) || context.Request.ContentType?.StartsWith(ContentType, StringComparison.Ordinal) != true)
        {
            context.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
            return;
        }

        GrpcStatus status;
        if (Interlocked.Increment(ref _calls) > MaxCalls)
        {
            status = new GrpcStatus(GrpcCode.ResourceExhausted, $"{MaxCalls} calls are being answered, which is the most; try again");
        }
        else if (Refusal() is { } refusal)
        {
            status = new GrpcStatus(GrpcCode.Unavailable, refusal);
        }
        else if (!_handlers.TryGetValue(context.Request.Path.Value ?? "", out var handler))
        {
            status = new GrpcStatus(GrpcCode.Unimplemented, $"there is no {context.Request.Path} here");
        }
        else
        {
            status = await AnswerAsync(context, handler);
        }

        Interlocked.Decrement(ref _calls);
        End(context, status);
    }

    private async Task<GrpcStatus> AnswerAsync(HttpContext context, RpcHandler handler)
    {
        var (isLimited, left) = (false, TimeSpan.Zero);
        if (context.Request.Headers[GrpcTimeout.Header] is [{ } text] && !(isLimited = GrpcTimeout.TryRead(text, out left)))
        {
            return new GrpcStatus(GrpcCode.InvalidArgument, $"{GrpcTimeout.Header} '{text}' is not up to eight digits and one of H M S m u n");
        }

        using var deadline = isLimited && left < MaxTimer ? new CancellationTokenSource(left, _time) : new CancellationTokenSource();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, deadline.Token, _stopping.Token);
        try
        {
            return await handler.Run(new RpcExchange(context, _proof, ended.Token));
        }
        catch (OperationCanceledException)
        {
            // Kestrel may throw it before it cancels the request's token, so the token is not asked.
            return deadline.IsCancellationRequested ? new GrpcStatus(GrpcCode.DeadlineExceeded, $"not done within {left.TotalSeconds:0.###} s")
                : _stopping.IsCancellationRequested ? new GrpcStatus(GrpcCode.Unavailable, "the server is stopping")
                : new GrpcStatus(GrpcCode.Cancelled, "the caller has gone");
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            _faulted(error);
            return new GrpcStatus(GrpcCode.Internal, "the call failed inside; the server's log says how");
        }
    }

    /// <summary>Timers take no more; a call that may last longer has no deadline.</summary>
    private static readonly TimeSpan MaxTimer = TimeSpan.FromDays(40);

    /// <summary>Without a message before it the status stands in the headers, which then are all of the answer.</summary>
    private static void End(HttpContext context, GrpcStatus status)
    {
        if (context.RequestAborted.IsCancellationRequested)
        {
            return;
        }

        context.Response.ContentType ??= ContentType;
        var hasBody = context.Response.HasStarted || context.Response.BodyWriter.UnflushedBytes > 0;
        var headers = hasBody ? context.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers : context.Response.Headers;
        headers[GrpcStatus.CodeHeader] = status.CodeText;
        if (status.Message.Length > 0)
        {
            headers[GrpcStatus.MessageHeader] = status.MessageText;
        }
    }
}
