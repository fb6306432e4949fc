using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Storage.Files;

namespace Trefoil.Assertions.Http;

/// <summary>Serves all API routes. Until <see cref="Open"/>, all but the health routes reply "starting".</summary>
internal sealed class AssertionApi : IDisposable, IHttpApi
{
    private readonly Func<ClusterView> _cluster;
    private readonly Action<string, Exception> _failed;
    private readonly ApiMetrics _metrics = new();
    private readonly RequestMetrics _requests;
    private readonly Func<IReadOnlyList<string>> _unready;
    private readonly ApiLimits _limits;
    private readonly CancellationTokenSource _stopping = new();
    private volatile AssertionService? _service;
    private volatile RequestRouting? _routing;
    private volatile IReadOnlyList<Route> _routes;

    /// <summary>Creates a node's API. <c>cluster</c> may be called on any thread. <c>failed</c> receives a
    /// request's id and the exception that ended it. <c>unready</c> says why the node as a whole is not ready.</summary>
    public AssertionApi(
        Func<ClusterView> cluster, Func<IReadOnlyList<string>> unready, ApiLimits limits,
        Action<string, Exception> failed)
    {
        _unready = unready;
        (_cluster, _limits, _failed) = (cluster, limits, failed);
        _requests = _metrics.Register(Metrics);
        _routes = RouteTable.Of(this, service: null, cluster: null, _metrics, _stopping.Token);
    }

    /// <summary>Method and path of every route.</summary>
    public static IReadOnlyList<(string Method, string Pattern)> Routes { get; } =
        [.. RouteTable.Of(api: null, service: null, cluster: null, new ApiMetrics(), default).Select(route => (route.Method, route.Pattern))];

    internal MetricRegistry Metrics { get; } = new();

    /// <summary>Latencies of client queries.</summary>
    internal Timings Queries { get; init; } = new();

    internal Timings Writes { get; init; } = new();

    /// <summary>What the bodies of all requests may take together.</summary>
    internal MemoryShare Bodies { get; init; } = new(HttpLimits.DefaultBodyMemory);

    /// <summary>What all requests may take together for what they read and answer.</summary>
    internal MemoryShare Answers { get; init; } = new(long.MaxValue);

    internal HttpGuard Guard { get; init; } = HttpGuard.Open();

    /// <summary>Handlers of the routes about the whole node, by pattern. The node adds each when it can serve it.</summary>
    internal ConcurrentDictionary<string, Func<Exchange, Task>> NodeRoutes { get; } = [];

    internal EventStreams Streams => new(_metrics, _stopping.Token);

    /// <summary>The number of claims stored here; null during recovery or if assertions are off.</summary>
    internal long? Claims => _service?.Counts.Claims;

    /// <summary>Picks the API that answers InfluxQL's <c>/query</c> on this port.</summary>
    internal Func<HttpContext, IHttpApi>? InfluxQl { get; init; }

    /// <summary>The node runs without assertions: only the operational routes are served.</summary>
    internal bool IsOff { get; set; }

    /// <summary>Assertions are off, but the data directory has a store of them, which an erasure cannot reach.</summary>
    internal bool HasClosedStore { get; set; }

    /// <summary>Starts serving once recovery has finished.</summary>
    public void Open(AssertionService service, AssertionCluster cluster)
    {
        _routes = RouteTable.Of(this, service, cluster, _metrics, _stopping.Token);
        _routing = new RequestRouting(cluster, service);
        (_metrics.Service, _metrics.Cluster, _service) = (service, cluster, service);
    }

    /// <summary>Ends open-ended requests and reports not ready. Others are served until the port closes.</summary>
    public void Stop() => _stopping.Cancel();

    /// <inheritdoc/>
    public void Dispose()
    {
        Metrics.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Why the node is not ready; empty if it is.</summary>
    internal IReadOnlyList<string> NotReady() =>
        _service is null && !IsOff ? ["recovering: loading assertions from disk"]
        : _stopping.IsCancellationRequested ? ["stopping"]
        : _unready() is [_, ..] reasons ? reasons
        : [.. _cluster().NotReady, .. _routing?.Cluster.NotReady ?? []];

    internal ClusterView Cluster() => _cluster();

    bool IHttpApi.IsStopping => _stopping.IsCancellationRequested;

    HttpGuard IHttpApi.Guard => Guard;

    IHttpApi IHttpApi.For(HttpContext context) =>
        context.Request.Path.Value == "/query" && InfluxQl is not null ? InfluxQl(context) : this;

    RouteRule IHttpApi.Route(HttpContext context)
    {
        var raw = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        var invalid = RequestTarget.TryRead(
            raw.StartsWith('/') ? raw : context.Request.Path + context.Request.QueryString, out var target);
        invalid = RequestDeadline.Read(context.Request, out var within) ?? invalid;
        var service = _service;
        var exchange = new Exchange(context, target)
        {
            Visible = service is null ? null : () => service.Visible,
            Bodies = Bodies,
            Memory = new(Answers),
            Limits = _limits,
            Within = within,
        };
        var (route, refusal) = invalid is null ? Find(exchange) : (null, invalid);
        context.SetEndpoint(route?.Endpoint);
        if (service is null && route is { IsAlwaysOpen: false })
        {
            refusal = IsOff
                ? new(ProblemCodes.AssertionsOff, "", HasClosedStore ? ProblemCodes.OffRemedy : ProblemCodes.OffWithoutStore)
                : new(ProblemCodes.Starting, "", "the node is recovering its claims; /readyz shows when it is done");
        }

        context.Features.Set(new Routed(exchange, route, refusal, service));
        return route is null ? RouteRule.Unknown
            : new(route.Pattern, route.Need, Writes: route.Method != "GET") { IsBulk = route.IsBulk };
    }

    async Task IHttpApi.HandleAsync(HttpContext context, RequestIdentity identity)
    {
        Priorities.LowerPoolThread();
        var (exchange, route, refusal, service) = context.Features.GetRequiredFeature<Routed>();
        exchange.Admit(identity);
        if (route is null && OperationRoutes.LeadsToDashboard(exchange))
        {
            return;
        }

        refusal ??= ClaimRights.OnTarget(exchange, route!);
        exchange.Memory.MayRefuse = route is { IsRead: true };
        try
        {
            await (refusal is not null ? exchange.RefuseAsync(refusal)
                : service is null ? route!.Handle(exchange)
                : _routing!.RunAsync(exchange, route!));
        }
        catch (InsufficientMemoryException lack) when (exchange.Memory.MayRefuse && !context.Response.HasStarted)
        {
            var code = exchange.Memory.CanEverFit ? ProblemCodes.Busy : RefusalCodes.TooManyClaims;
            exchange.Memory.Release();
            context.Response.Headers.ETag = default;
            await exchange.RefuseAsync(code, lack.Message);
        }
        finally
        {
            exchange.End();
        }
    }

    Task IHttpApi.DenyAsync(HttpContext context, Denial denial) => new Exchange(context, new()).RefuseAsync(
        denial.Kind switch
        {
            DenialKind.Unauthenticated => ProblemCodes.Unauthenticated,
            DenialKind.ForeignOrigin => ProblemCodes.OriginNotAllowed,
            DenialKind.TooManyLogins => ProblemCodes.TooManyLogins,
            DenialKind.RateLimited => ProblemCodes.RateLimited,
            DenialKind.Unchecked => ProblemCodes.Starting,
            _ => ProblemCodes.Forbidden,
        },
        denial.Detail);

    Task IHttpApi.RefuseAsync(HttpContext context, int status, string detail) =>
        new Exchange(context, new RequestTarget()).RefuseAsync(ProblemOf(status, detail));

    void IHttpApi.Faulted(string requestId, Exception fault) => _failed(requestId, fault);

    void IHttpApi.Completed(HttpContext context, TimeSpan took)
    {
        _requests.Record(context, took);

        // A forwarded request is timed on the node that forwarded it. Feeds, administration and learning are not timed.
        if (context.Features.Get<Routed>() is { Route: { } route, Service: not null }
            && route.About is not (About.Node or About.Models)
            && !context.Request.Headers.ContainsKey(Passage.Header))
        {
            (route.Method == "GET" ? Queries : Writes).Record(took);
        }
    }

    internal static Invalid ProblemOf(int status, string detail) => status switch
    {
        StatusCodes.Status408RequestTimeout =>
            new(ProblemCodes.TooSlow, "", $"the body arrived at less than {HttpLimits.SlowestBytesPerSecond} bytes a second"),
        StatusCodes.Status413PayloadTooLarge => new(InvalidCodes.BodyTooLarge, "", detail.TrimEnd('.')),
        StatusCodes.Status500InternalServerError => new(ProblemCodes.Internal, "", detail),
        _ => new(ProblemCodes.MalformedRequest, "", detail.TrimEnd('.')),
    };

    private (Route? Route, Invalid? Refusal) Find(Exchange exchange)
    {
        var method = HttpMethods.IsHead(exchange.Context.Request.Method) ? "GET" : exchange.Context.Request.Method;
        var (path, allowed) = (exchange.Target.Path, new List<string>());
        foreach (var route in _routes)
        {
            if (!route.Matches(path, out var variable))
            {
                continue;
            }

            if (route.Method == method)
            {
                exchange.Variable = variable;
                return (route, (route.IsRead ? Parameters.TakeRule(exchange) : null) ?? Unknown(exchange, route));
            }

            allowed.AddRange(route.Method == "GET" ? ["GET", "HEAD"] : [route.Method]);
        }

        if (allowed.Count == 0)
        {
            return (null, new Invalid(ProblemCodes.UnknownRoute, "", $"no route {path}; /openapi.json lists the routes"));
        }

        exchange.Context.Response.Headers.Allow = string.Join(", ", allowed.Distinct());
        return (null, new Invalid(ProblemCodes.MethodNotAllowed, "", $"{path} answers {string.Join(", ", allowed.Distinct())}, not {exchange.Context.Request.Method}"));
    }

    private static Invalid? Unknown(Exchange exchange, Route route)
    {
        foreach (var (name, _) in exchange.Target.Parameters)
        {
            if (!route.Parameters.Contains(name))
            {
                var known = route.Parameters.Length == 0 ? "it has none" : "it has " + string.Join(", ", route.Parameters);
                return new Invalid(RefusalCodes.UnknownParameter, "?" + name, $"{route.Pattern} has no parameter '{name}': {known}");
            }
        }

        return null;
    }

    private sealed record Routed(Exchange Exchange, Route? Route, Invalid? Refusal, AssertionService? Service);
}
