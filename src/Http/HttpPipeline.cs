using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using BadHttpRequestException = Microsoft.AspNetCore.Http.BadHttpRequestException;

namespace Trefoil.Http;

/// <summary>The common path of HTTP requests: limits, request id, guard, metrics and error handling.</summary>
internal static class HttpPipeline
{
    private const string RequestId = "X-Request-Id";
    private const int MaxIdLength = 128;

    private static long s_lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8));

    /// <summary>The host options for a port that serves <paramref name="api"/>. If <paramref name="sockets"/> is null,
    /// requests run on the thread pool, where they may block on a store.</summary>
    public static HttpHostOptions For(
        IHttpApi api, IPEndPoint endpoint, HttpLimits limits, SocketConnectionFactoryOptions? sockets = null) =>
        new(endpoint, limits.Transport(sockets), listen => listen.Protocols = HttpProtocols.Http1AndHttp2)
        {
            Limits = limits.Apply,
            Application = app => app.Run(context => RunAsync(api.For(context), context, limits.Drain)),
        };

    private static async Task RunAsync(IHttpApi api, HttpContext context, ConnectionDrain? drain)
    {
        var began = TimeProvider.System.GetTimestamp();
        var id = Identify(context);
        if (drain is { Begun.IsCompleted: true })
        {
            context.Response.Headers.Connection = "close";
        }

        try
        {
            if (await api.Guard.AdmitAsync(api, context) is { } identity)
            {
                await api.HandleAsync(context, identity);
            }
        }
        catch (Exception error) when (error is ConnectionResetException
            || (error is OperationCanceledException
                && (context.RequestAborted.IsCancellationRequested || api.IsStopping)))
        {
            if (!context.Response.HasStarted)
            {
                context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest; // only for the metrics
            }

            context.Abort();
        }
        catch (BadHttpRequestException error)
        {
            await FailAsync(api, context, error.StatusCode, error.Message);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            api.Faulted(id, error);
            await FailAsync(
                api, context, StatusCodes.Status500InternalServerError,
                $"internal error in request {id}; see the server's log");
        }
        finally
        {
            api.Completed(context, TimeProvider.System.GetElapsedTime(began));
        }
    }

    /// <summary>Keeps a well-formed id from the client, or makes one. It is passed on to other nodes.</summary>
    private static string Identify(HttpContext context)
    {
        if (context.Request.Headers[RequestId] is not [{ Length: > 0 and <= MaxIdLength } id]
            || id.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            context.Request.Headers[RequestId] = id = $"{Interlocked.Increment(ref s_lastId):x16}";
        }

        context.Response.Headers[RequestId] = context.TraceIdentifier = id;
        return id;
    }

    private static Task FailAsync(IHttpApi api, HttpContext context, int status, string detail)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return Task.CompletedTask;
        }

        return api.RefuseAsync(context, status, detail);
    }
}
