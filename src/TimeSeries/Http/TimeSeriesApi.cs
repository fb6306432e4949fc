using System.Buffers;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;

namespace Trefoil.TimeSeries.Http;

/// <summary>The InfluxDB 1.x HTTP API. Until <see cref="Open"/> it replies that the node is starting.</summary>
internal sealed class TimeSeriesApi : IDisposable, IHttpApi
{
    /// <summary>The version reported to clients: that of the InfluxDB protocol implemented here.</summary>
    public const string Version = "1.8.10-trefoil";

    /// <summary>Each path's methods and required right. <c>/query</c> checks rights per statement.</summary>
    internal static readonly OrderedDictionary<string, (string[] Methods, Need Need, Endpoint Endpoint)> Routes = new(
    [
        Route("/ping", Need.Open, "GET", "HEAD"), Route("/health", Need.Open, "GET", "HEAD"),
        Route("/metrics", Need.Metrics, "GET", "HEAD"), Route("/query", Need.Login, "GET", "POST"),
        Route("/write", Need.WritePoints, "POST"), Route("/api/v2/write", Need.WritePoints, "POST"),
        Route(WriteRoute.SamplesPath, Need.WritePoints, "POST"), Route(RemoteReadRoute.Path, Need.ReadPoints, "POST"),
        Route(Version3Write.Path, Need.WritePoints, "POST"), Route(DeleteRoute.Path, Need.WritePoints, "POST"),
        Route(BucketRoute.Path, Need.Login, "GET", "POST"),
        Route(BucketRoute.OnePath, Need.Login, "GET", "PATCH", "DELETE"),
        Route(OrganizationRoute.Path, Need.Login, "GET"),
    ]);

    private const int MaxHeader = 1000;
    private readonly Action<string, Exception> _failed;
    private readonly ApiMetrics _metrics = new();
    private readonly RequestMetrics _requests;
    private readonly CancellationTokenSource _stopping = new();
    private volatile Opened? _opened;
    private volatile string? _closed; // why

    /// <summary>Creates the API. <paramref name="failed"/> receives any exception that ends a request.</summary>
    public TimeSeriesApi(PortStatus status, Action<string, Exception> failed) =>
        (Status, _failed, _requests) = (status, failed, _metrics.Register(Metrics));

    internal PortStatus Status { get; }

    internal MetricRegistry Metrics { get; } = new();

    internal Timings Queries { get; init; } = new();

    internal Timings Writes { get; init; } = new();

    internal HttpGuard Guard { get; init; } = HttpGuard.Open();

    internal PortLimits Limits { get; init; } = new();

    /// <summary>How long queries may still run after <see cref="Stop"/>.</summary>
    internal TimeSpan Grace { get; init; }

    /// <summary>Known from <see cref="Open"/> on.</summary>
    internal WriteCoordinator Coordinator => _metrics.Coordinator!;

    /// <summary>Used only for metrics.</summary>
    internal ContinuousRunner? Continuous
    {
        get => _metrics.Continuous;
        set => _metrics.Continuous = value;
    }

    /// <summary>Refuses all further requests with this reason.</summary>
    public void Close(string reason) => _closed = reason;

    /// <summary>Starts serving after recovery.</summary>
    public void Open(TimeSeriesService service, WriteCoordinator coordinator)
    {
        (_metrics.Service, _metrics.Coordinator) = (service, coordinator);
        service.Queries.Sink = async (database, policy, batch) =>
        {
            if (Status.Role.WriteRefusal() is { } role)
            {
                throw new QueryFailure(role);
            }

            var result = await coordinator.Write(database, policy, batch, null, WriteRoute.Deadline).Done;
            _metrics.Count(result, (result as Store.WriteResult.Stored)?.Refused ?? 0);
            return result;
        };
        _opened = new Opened(
            service,
            new WriteRoute(service, coordinator, _metrics, Limits),
            new QueryRoute(service, Limits.MaxQueries, _stopping.Token));
    }

    /// <summary>Ends queries. Writes are served until the port is closed.</summary>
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
        Metrics.Dispose();
        _opened?.Query.Dispose();
        _stopping.Dispose();
    }

    bool IHttpApi.IsStopping => _stopping.IsCancellationRequested;

    HttpGuard IHttpApi.Guard => Guard;

    RouteRule IHttpApi.Route(HttpContext context)
    {
        var (headers, path) = (context.Response.Headers, PatternOf(context.Request.Path.Value));
        headers["X-Influxdb-Version"] = Version;
        headers["X-Influxdb-Build"] = "OSS";
        if (!Routes.TryGetValue(path, out var route))
        {
            return RouteRule.Unknown with { IsInflux = true };
        }

        context.SetEndpoint(route.Endpoint);
        _ = TargetOf(context, path, out var target);
        var changesBucket = BucketRoute.Changes(path, context.Request.Method);
        return new(path, changesBucket ? Need.Admin : route.Need, Writes: changesBucket || target is not null)
        {
            IsInflux = true,
            Database = target?.Database
                ?? (route.Need == Need.ReadPoints ? context.Request.Query["db"].ToString() : ""),
            Methods = route.Methods,
        };
    }

    async Task IHttpApi.HandleAsync(HttpContext context, RequestIdentity identity)
    {
        Priorities.LowerPoolThread();
        if (await DispatchAsync(context, identity, PatternOf(context.Request.Path.Value)) is { } refusal)
        {
            await RefuseAsync(context, refusal);
        }
    }

    // Every temporary refusal is 503, so that agents keep their batch.
    Task IHttpApi.DenyAsync(HttpContext context, Denial denial) => RefuseAsync(
        context,
        denial.Kind switch
        {
            DenialKind.Unauthenticated => StatusCodes.Status401Unauthorized,
            DenialKind.TooManyLogins or DenialKind.RateLimited or DenialKind.Unchecked
                or DenialKind.ForeignHostOfPoints => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status403Forbidden,
        },
        denial.Detail);

    // Agents such as Telegraf drop a batch on any 4xx, and a slow upload may succeed the next time.
    Task IHttpApi.RefuseAsync(HttpContext context, int status, string detail) => RefuseAsync(
        context, status == StatusCodes.Status408RequestTimeout ? StatusCodes.Status503ServiceUnavailable : status,
        detail);

    void IHttpApi.Faulted(string requestId, Exception fault) => _failed(requestId, fault);

    void IHttpApi.Completed(HttpContext context, TimeSpan took)
    {
        _requests.Record(context, took);
        var route = context.GetEndpoint()?.DisplayName;
        var timings = HttpMethods.IsOptions(context.Request.Method) ? null
            : route is "/query" or RemoteReadRoute.Path ? Queries
            : route is "/write" or "/api/v2/write" or Version3Write.Path or WriteRoute.SamplesPath ? Writes
            : null;
        timings?.Record(took);
    }

    /// <summary>The key in <see cref="Routes"/> that a request's path would have.</summary>
    internal static string PatternOf(string? path) =>
        path?.StartsWith(BucketRoute.Prefix, StringComparison.Ordinal) == true ? BucketRoute.OnePath : path ?? "";

    private static KeyValuePair<string, (string[], Need, Endpoint)> Route(string path, Need need, params string[] methods) =>
        new(path, (methods, need, new(null, null, path)));

    /// <summary>Resolves the target of a write or deletion; null for other routes.</summary>
    private static Refusal? TargetOf(HttpContext context, string path, out WriteTarget? target)
    {
        target = null;
        return path switch
        {
            "/write" or WriteRoute.SamplesPath => WriteRoute.TargetOf(context.Request.Query, out target),
            "/api/v2/write" or DeleteRoute.Path => WriteRoute.BucketOf(context.Request.Query, out target),
            Version3Write.Path => Version3Write.TargetOf(context.Request.Query, out target),
            _ => null,
        };
    }

    private async Task<Refusal?> DispatchAsync(HttpContext context, RequestIdentity identity, string path)
    {
        if (!Routes.TryGetValue(path, out var route))
        {
            return OtherLanguages.RefusalOf(path)
                ?? new(StatusCodes.Status404NotFound, $"no route {path}; use {string.Join(", ", Routes.Keys)}");
        }

        if (!route.Methods.Contains(context.Request.Method))
        {
            var methods = context.Response.Headers.Allow = string.Join(", ", route.Methods);
            return new Refusal(StatusCodes.Status405MethodNotAllowed, $"{path} answers {methods}, not {context.Request.Method}");
        }

        switch (path)
        {
            case "/health":
                await HealthAsync(context);
                return null;
            case "/metrics":
                await Metrics.AnswerAsync(context);
                return null;
        }

        if (Serving is { IsCompleted: false } serving && (_closed ?? Status.NotJoined()) is null)
        {
            await serving.WaitAsync(TimeSeriesService.ShardWait, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var stall = Status.Disk.Enter(context, out var entry);
        using var entered = entry;
        if ((stall ?? Obstacle) is { } obstacle)
        {
            return new Refusal(StatusCodes.Status503ServiceUnavailable, obstacle);
        }

        // Every request counts as a write, because a query can be one.
        using var write = Status.Role.BeginWrite();
        var refusal = identity.Rule.Writes ? write.Refusal : Status.Role.ReadRefusal();
        return refusal is not null && path != "/ping"
            ? new Refusal(StatusCodes.Status503ServiceUnavailable, refusal)
            : await ServeAsync(_opened!, context, identity, path);
    }

    private static async Task<Refusal?> ServeAsync(
        Opened opened, HttpContext context, RequestIdentity identity, string path)
    {
        Buckets Buckets() => new(opened.Service, opened.Query, context, identity);
        switch (path)
        {
            case "/query":
                return await opened.Query.AnswerAsync(context, identity);
            case RemoteReadRoute.Path:
                return await opened.Query.ReadSamplesAsync(context);
            case BucketRoute.Path or BucketRoute.OnePath:
                return await new BucketRoute(Buckets(), context).AnswerAsync();
            case OrganizationRoute.Path:
                return await OrganizationRoute.AnswerAsync(context);
        }

        var refusal = TargetOf(context, path, out var target) ?? path switch
        {
            _ when target is null => null,

            // Parsing already gives points the time.
            _ when await opened.Write.ClockRefusalAsync(target) is { } doubt =>
                new(StatusCodes.Status503ServiceUnavailable, doubt),
            WriteRoute.SamplesPath => await opened.Write.WriteSamplesAsync(context, target),
            DeleteRoute.Path => await DeleteRoute.DeleteAsync(Buckets(), context.Request, target),
            Version3Write.Path =>
                await Buckets().ProvideDatabaseAsync(target) ?? await opened.Write.WriteAsync(context, target),
            _ => await opened.Write.WriteAsync(context, target),
        };
        if (refusal is null)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }

        return refusal;
    }

    /// <summary>Why requests are refused now; null if they are served.</summary>
    internal string? Obstacle =>
        (_closed ?? Status.NotJoined()) is { } reason ? reason
        : Serving is not { } serving ? "starting: loading points from disk"
        : !serving.IsCompleted ? TimeSeriesService.Unassigned
        : _closed; // A node that has left no longer waits for shards.

    private Task? Serving => _opened?.Service.Host.Serving;

    /// <summary>The InfluxDB 2 health check, for load balancers.</summary>
    private Task HealthAsync(HttpContext context)
    {
        var obstacle = Obstacle ?? (Status.Unready() is [_, ..] reasons ? string.Join("; ", reasons) : null);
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

    /// <summary>Sends an error in InfluxDB's format. The response must not have started. Agents drop a batch on a 4xx
    /// <paramref name="status"/> and resend it on a 5xx.</summary>
    public static Task RefuseAsync(HttpContext context, int status, string error)
    {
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

        // // A header allows only printable ASCII. Clients get the full text from the body.
        var header = refusal.Error.Length <= MaxHeader ? refusal.Error : refusal.Error[..MaxHeader];
        context.Response.Headers["X-Influxdb-Error"] = string.Concat(header.Select(character => character is >= ' ' and <= '~' ? character : ' '));
        context.Response.Headers.Remove("Content-Encoding");
        var format = context.Request.Path.Value == "/query" ? AnswerFormats.Of(context.Request) : AnswerFormat.Json;
        if (format == AnswerFormat.Json)
        {
            return AnswerAsync(context, json =>
            {
                json.WriteString("error", refusal.Error);
                refusal.Details?.Invoke(json);
                if (context.Request.Path.StartsWithSegments("/api/v2", StringComparison.Ordinal))
                {
                    json.WriteString("code", refusal.Version2Code);
                    json.WriteString("message", refusal.Error);
                }
            });
        }

        var body = new ArrayBufferWriter<byte>();
        if (format == AnswerFormat.Csv)
        {
            CsvResultWriter.WriteError(body, refusal.Error);
        }
        else
        {
            new MessagePackEncoder(body).Error(refusal.Error);
        }

        (context.Response.ContentType, context.Response.ContentLength) = (format.ContentType(), body.WrittenCount);
        return context.Response.Body.WriteAsync(body.WrittenMemory).AsTask();
    }

    /// <summary>Sends a JSON object, whose members <paramref name="write"/> writes.</summary>
    internal static async Task AnswerAsync(HttpContext context, Action<Utf8JsonWriter> write)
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

    private sealed record Opened(TimeSeriesService Service, WriteRoute Write, QueryRoute Query);
}
