using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Trefoil.TimeSeries.Cluster;

namespace Trefoil.TimeSeries.Http;

/// <summary>What clients of InfluxDB 1.x find on their port. Until <see cref="Open"/> it answers that it is starting.</summary>
public sealed class TimeSeriesApi : IDisposable
{
    /// <summary>What clients are told: the version whose protocol this is.</summary>
    public const string Version = "1.8.10-trefoil";

    /// <summary>Connections at once; one more is closed.</summary>
    internal const int MaxConnections = 10_000;

    private const int MaxHeader = 1000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10); // of a request that is held
    private readonly Action<Exception> _failed;
    private readonly ApiMetrics _metrics = new();
    private readonly CancellationTokenSource _stopping = new();
    private volatile Opened? _opened;
    private volatile string? _closed; // why
    private volatile TaskCompletionSource? _held;

    /// <summary>Makes the API of a node.</summary>
    /// <param name="failed">Told of an exception that a request ended in.</param>
    public TimeSeriesApi(Action<Exception> failed) => _failed = failed;

    /// <summary>Why this node serves no points, as before joining a cluster or after leaving it; null if it does.</summary>
    internal Func<string?> NotJoined { get; set; } = static () => null;

    /// <summary>Why the node as a whole is not ready; empty if it is.</summary>
    internal Func<IReadOnlyList<string>> Unready { get; init; } = static () => [];

    internal PortLimits Limits { get; init; } = new();

    /// <summary>How long queries may still run after <see cref="Stop"/>.</summary>
    internal TimeSpan Grace { get; init; }

    /// <summary>From now on everything is refused for this reason.</summary>
    public void Close(string reason)
    {
        _closed = reason;
        _held?.TrySetResult();
    }

    /// <summary>Requests wait until <see cref="Open"/>, and are refused after a few seconds: who keeps which points is being agreed on.</summary>
    public void Hold() => _held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Recovery is over: serve. Again when a node by itself is one of several from now on.</summary>
    /// <param name="service">This node's store, always the same.</param>
    /// <param name="coordinator">Sends points to who keeps them; null: that is this node alone.</param>
    public void Open(TimeSeriesService service, WriteCoordinator? coordinator = null)
    {
        _opened = new Opened(
            service, coordinator, new WriteRoute(service, coordinator, _metrics, Limits),
            _opened?.Query ?? new QueryRoute(service, Limits.MaxQueries, _stopping.Token));
        _held?.TrySetResult();
    }

    /// <summary>Ends queries. Writes are answered until the port is closed.</summary>
    public void Stop()
    {
        if (Grace > TimeSpan.Zero)
        {
            _stopping.CancelAfter(Grace);
        }
        else
        {
            _stopping.Cancel();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _opened?.Query.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Answers one request.</summary>
    internal async Task HandleAsync(HttpContext context)
    {
        var began = TimeProvider.System.GetTimestamp();
        var headers = context.Response.Headers;
        headers["X-Influxdb-Version"] = Version;
        headers["X-Influxdb-Build"] = "OSS";
        var route = context.Request.Path.Value ?? "";
        try
        {
            if (await DispatchAsync(context, route) is { } refusal)
            {
                route = refusal.Status == StatusCodes.Status404NotFound && MethodsOf(route) is null ? "none" : route;
                await RefuseAsync(context, refusal);
            }
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested || _stopping.IsCancellationRequested)
        {
            context.Abort(); // the client has gone, or we have: half an answer must not look like a whole one
        }
        catch (ConnectionResetException)
        {
            context.Abort(); // the client has gone in the middle of its body
        }
        catch (BadHttpRequestException error)
        {
            // Agents such as Telegraf drop a batch on any 4xx, and a slow upload may succeed the next time.
            var isSlow = error.StatusCode == StatusCodes.Status408RequestTimeout;
            await FailAsync(
                context, new(isSlow ? StatusCodes.Status503ServiceUnavailable : error.StatusCode, error.Message));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            _failed(error);
            await FailAsync(context, new Refusal(StatusCodes.Status500InternalServerError, "the request failed inside; the server's log says how"));
        }
        finally
        {
            _metrics.Count(route, context.Response.StatusCode, TimeProvider.System.GetElapsedTime(began));
        }
    }

    /// <summary>What a path answers; null if there is no such path.</summary>
    private static string? MethodsOf(string path) => path switch
    {
        "/ping" or "/health" or "/metrics" => "GET, HEAD",
        "/query" => "GET, POST",
        "/write" or "/api/v2/write" => "POST",
        _ => null,
    };

    private async Task<Refusal?> DispatchAsync(HttpContext context, string path)
    {
        if (MethodsOf(path) is not { } methods)
        {
            return new Refusal(StatusCodes.Status404NotFound, $"there is no {path} here: /ping, /health, /metrics, /query, /write and /api/v2/write are");
        }

        if (!methods.Split(", ").Contains(context.Request.Method))
        {
            context.Response.Headers.Allow = methods;
            return new Refusal(StatusCodes.Status405MethodNotAllowed, $"{path} answers {methods}, not {context.Request.Method}");
        }

        switch (path)
        {
            case "/health":
                await HealthAsync(context);
                return null;
            case "/metrics":
                context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
                await context.Response.WriteAsync(_metrics.Write(_opened?.Service, _opened?.Coordinator));
                return null;
        }

        if (_held is { Task.IsCompleted: false } held && NotJoined() is null)
        {
            await held.Task.WaitAsync(Patience, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (Obstacle is { } obstacle)
        {
            return new Refusal(StatusCodes.Status503ServiceUnavailable, obstacle);
        }

        var opened = _opened!;
        if (path == "/query")
        {
            return await opened.Query.AnswerAsync(context);
        }

        WriteTarget target = null!;
        var refusal = path switch
        {
            "/write" => WriteRoute.TargetOf(context.Request.Query, out target),
            "/api/v2/write" => WriteRoute.BucketOf(context.Request.Query, out target),
            _ => null,
        };
        refusal ??= target is null ? null : await opened.Write.WriteAsync(context, target);
        if (refusal is null)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }

        return refusal;
    }

    /// <summary>Why nothing is served now; null if it is.</summary>
    private string? Obstacle =>
        (_closed ?? NotJoined()) is { } reason ? reason
        : _held is { Task.IsCompleted: false } ? "the nodes are agreeing on who keeps which points: try again"
        : _opened is null ? "starting: points are read back from the disk"
        : null;

    /// <summary>As version 2 has it, for load balancers.</summary>
    private Task HealthAsync(HttpContext context)
    {
        var obstacle = Obstacle ?? (Unready() is [_, ..] reasons ? string.Join("; ", reasons) : null);
        return HealthAsync(context, obstacle ?? (_stopping.IsCancellationRequested ? "stopping" : null));
    }

    /// <summary>Answers <c>/health</c>: it fails with <paramref name="obstacle"/>, or passes if that is null.</summary>
    internal static Task HealthAsync(HttpContext context, string? obstacle)
    {
        var isOpen = obstacle is null;
        context.Response.StatusCode = isOpen ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return AnswerAsync(context, json =>
        {
            json.WriteString("name", "influxdb");
            json.WriteString("message", obstacle ?? "ready for queries and writes");
            json.WriteString("status", isOpen ? "pass" : "fail");
            json.WriteStartArray("checks");
            json.WriteEndArray();
            json.WriteString("version", Version);
        });
    }

    private static Task FailAsync(HttpContext context, Refusal refusal)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return Task.CompletedTask;
        }

        return RefuseAsync(context, refusal);
    }

    /// <summary>Answers that a request is refused, in the form that clients of InfluxDB know.</summary>
    /// <param name="context">Of the request; its answer has not begun.</param>
    /// <param name="status">Of HTTP. Agents drop a batch for a 4xx and send it again for a 5xx.</param>
    /// <param name="error">Why.</param>
    public static Task RefuseAsync(HttpContext context, int status, string error)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(error);
        context.Response.Headers["X-Influxdb-Version"] = Version;
        return RefuseAsync(context, new Refusal(status, error));
    }

    private static Task RefuseAsync(HttpContext context, Refusal refusal)
    {
        context.Response.StatusCode = refusal.Status;
        if (refusal.Status == StatusCodes.Status503ServiceUnavailable)
        {
            context.Response.Headers.RetryAfter = "1";
        }

        // A header has printable ASCII; clients that read it get the rest from the body.
        var header = refusal.Error.Length <= MaxHeader ? refusal.Error : refusal.Error[..MaxHeader];
        context.Response.Headers["X-Influxdb-Error"] = string.Concat(header.Select(character => character is >= ' ' and <= '~' ? character : ' '));
        return AnswerAsync(context, json => json.WriteString("error", refusal.Error));
    }

    private static async Task AnswerAsync(HttpContext context, Action<Utf8JsonWriter> write)
    {
        var body = new MemoryStream();
        await using (var json = new Utf8JsonWriter(body, new JsonWriterOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        body.WriteByte((byte)'\n');
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = body.Length;
        await context.Response.Body.WriteAsync(body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    private sealed record Opened(TimeSeriesService Service, WriteCoordinator? Coordinator, WriteRoute Write, QueryRoute Query);
}
