using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Http;

namespace Trefoil.Gateway.Http;

/// <summary>A gateway's HTTP port. It handles health and limits itself and forwards the rest to nodes.</summary>
internal sealed class HttpGateway : IAsyncDisposable, IHttpApi
{
    /// <summary>The default body size limit of the HTTP API: the maximum batch size plus 1 MiB.</summary>
    public const int MostBodyBytes = 17 << 20;

    private static readonly TimeSpan LongestTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly IHttpGatewayHost _owner;
    private readonly ILogger _log;
    private readonly Prng _random; // under _lock
    private readonly HttpGuard _guard;
    private readonly GatewayLogins _logins;
    private readonly MetricsCheck _metricsCheck;
    private readonly Deadlines _deadlines;
    private readonly Forwarder _assertions;
    private readonly Forwarder _timeSeries;
    private readonly ReadinessCheck _readiness;
    private readonly ActiveCheck _active;
    private readonly MetricRegistry _metrics = new();
    private readonly RequestMetrics _requests;
    private readonly CancellationTokenSource _closing = new(); // has no timer, so it needs no disposal
    private HttpHost? _host;

    private HttpGateway(IHttpGatewayHost owner, HttpGatewayOptions options, ILogger log, TimeProvider time, Prng random)
    {
        (_owner, _log, _random) = (owner, log, random);
        Func<SeenCluster> cluster = () => owner.Cluster;
        _logins = new(time);
        var policy = options.PolicyFor(() => owner.OwnNames) with { IsOpen = () => owner.IsOpen };
        _guard = new(policy, owner.Access, AuthenticateAsync, time);
        _deadlines = new Deadlines(time);
        var (limits, memory) = (options.Limits, options.Limits.NewBodyShare());
        var dialer = owner.Tls?.Dialer;
        _assertions = new(new AssertionRoute(limits), cluster, memory, random.Fork(), _deadlines, time, dialer);
        _timeSeries = new(new TimeSeriesRoute(limits), cluster, memory, random.Fork(), _deadlines, time, dialer);
        _readiness = new(_assertions, _timeSeries, () => owner.ServesKeys);
        _active = new(_assertions);
        _requests = GatewayMetrics.Register(_metrics, [_assertions.Calls, _timeSeries.Calls], cluster);
        owner.AddMetrics(_metrics);
        _metricsCheck = new([_assertions, _timeSeries], cluster, () => owner.IsGuarded);
    }

    /// <summary>Listens on <paramref name="endpoint"/> and logs failed requests.</summary>
    /// <exception cref="IOException">The address is in use or not local.</exception>
    public static async Task<HttpGateway> StartAsync(
        IPEndPoint endpoint, IHttpGatewayHost owner, HttpGatewayOptions options, ILogger log, TimeProvider time,
        Prng random)
    {
        var gateway = new HttpGateway(owner, options, log, time, random);

        // Nothing blocks, so requests run on the reading thread. Each thread switch is 10% of a gateway's overhead.
        var host = HttpPipeline.For(
            gateway, endpoint, options.Limits,
            new() { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false });
        try
        {
            gateway._host = await HttpHost.StartAsync(
                host with
                {
                    Listen = listen => listen.Protocols = HttpProtocols.Http1,
                    Tls = TlsGate.ForHttp(owner.Tls),
                    StopDeadline = StopDeadline,
                },
                CancellationToken.None);
            return gateway;
        }
        catch (IOException)
        {
            await gateway.DisposeAsync();
            throw;
        }
    }

    internal MetricRegistry Metrics => _metrics;

    bool IHttpApi.IsStopping => false;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await (_host?.DisposeAsync() ?? ValueTask.CompletedTask);
        _metrics.Dispose();
        _assertions.Dispose();
        _timeSeries.Dispose();
        _deadlines.Dispose();
    }

    HttpGuard IHttpApi.Guard => _guard;

    RouteRule IHttpApi.Route(HttpContext context)
    {
        TraceContext.Ensure(context, Draw);
        var (path, forwarder) = (TimeSeriesApi.PatternOf(context.Request.Path.Value), ForwarderOf(context));
        var need = path switch
        {
            "/healthz" or "/readyz" or ActiveCheck.Path or "/health" or "/ping" => Need.Open,
            "/metrics" => Need.Metrics,
            _ => Need.Login, // the nodes know the rest
        };
        var isInflux = forwarder == _timeSeries;
        var writes = forwarder.Route.LoadOf(context.Request) == Load.Write;
        var methods = isInflux && TimeSeriesApi.Routes.TryGetValue(path, out var route) ? route.Methods : null;
        return new(methods is not null || need != Need.Login ? path : "/v1/*", need, writes)
        {
            IsInflux = isInflux,
            Methods = methods,
        };
    }

    Task IHttpApi.HandleAsync(HttpContext context, RequestIdentity identity) =>
        AnswerAsync(context, identity, ForwarderOf(context));

    Task IHttpApi.DenyAsync(HttpContext context, Denial denial) =>
        ForwarderOf(context).Route.RefuseAsync(context, Problem.Of(denial.Kind), denial.Detail);

    Task IHttpApi.RefuseAsync(HttpContext context, int status, string detail) =>
        ForwarderOf(context).Route.RefuseAsync(context, Problem.Of(status), detail);

    void IHttpApi.Faulted(string requestId, Exception fault) => GatewayLog.RequestFaulted(_log, requestId, fault);

    void IHttpApi.Completed(HttpContext context, TimeSpan took)
    {
        var status = context.Response.StatusCode;
        _requests.Record(context, took);

        // A load balancer asks a standby every second, and 503 is its normal answer.
        var isRoleAnswer = status == 503 && context.Request.Path.Value == ActiveCheck.Path;
        if (status >= 500 && !isRoleAnswer)
        {
            GatewayLog.RequestFailed(
                _log, context.TraceIdentifier, context.Request.Method, context.Request.Path, status);
        }
    }

    private Forwarder ForwarderOf(HttpContext context) =>
        TimeSeriesRoute.Has(context.Request.Path.Value) ? _timeSeries : _assertions;

    private async Task AnswerAsync(HttpContext context, RequestIdentity identity, Forwarder forwarder)
    {
        switch (context.Request.Path.Value)
        {
            case "/healthz":
                await TextAsync(context, 200, "ok\n");
                return;
            case "/health" when _owner.IsStopping:
                await TimeSeriesApi.HealthAsync(context, "the gateway is stopping");
                return;
            case "/readyz" or ActiveCheck.Path when _owner.IsStopping:
                await Problem.Stopping.AnswerAsync(context, "the gateway is stopping");
                return;
            case "/readyz" or ActiveCheck.Path when _owner.Cluster.Topology.Nodes.Count == 0:
                await Problem.NoNode.AnswerAsync(context, "the gateway has not received the topology from a seed yet");
                return;
            case "/readyz" when await _readiness.RunAsync(_owner.Cluster) is { } reasons:
                await Problem.NotReady.AnswerAsync(context, reasons);
                return;
            case "/readyz":
                await TextAsync(context, 200, "ready\n");
                return;
            case ActiveCheck.Path:
                await AnswerActiveAsync(context);
                return;
            case "/metrics":
                await _metrics.AnswerAsync(context);
                return;
        }

        var timeout = forwarder.Route.TimeFor(context.Request);
        if (context.Request.Headers[NodeRequest.TimeoutHeader] is [{ } asked])
        {
            if (!double.TryParse(asked, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds) || seconds <= 0)
            {
                await forwarder.Route.RefuseAsync(context, Problem.BadTimeout, $"use seconds such as 2 or 0.5, not '{asked}'");
                return;
            }

            timeout = seconds < LongestTimeout.TotalSeconds ? TimeSpan.FromSeconds(seconds) : LongestTimeout;
        }

        // With the gateway's proof attached, a client's own Passage header would be trusted as a node's.
        var (headers, response) = (context.Request.Headers, context.Response);
        headers.Remove("X-Trefoil-Passed");
        headers[RequestIdentity.ForwardedHeader] = identity.Forwarding(identity.IsCounted);
        CrossOrigin.PassVerdict(headers, identity.IsForeign);

        // A feed never ends by itself, so a gateway that stops does not wait for it.
        using var ending = context.Request.Path.Value is "/v1/feed" or "/v1/overview/feed"
            ? _closing.Token.Register(context.Abort)
            : default;
        await forwarder.ForwardAsync(context, timeout);
        _logins.Learn(identity, response.StatusCode, response.Headers[RequestIdentity.UserHeader]);
    }

    private async Task AnswerActiveAsync(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        await (await _active.RunAsync(_owner.Cluster) is { Status: { } status, Text: var body }
            ? TextAsync(context, status, body, "application/json")
            : Problem.NotReady.AnswerAsync(context, "no node has named the cluster's role"));
    }

    private ValueTask<Denial?> AuthenticateAsync(HttpContext context, RequestIdentity identity) =>
        identity.Rule.Need == Need.Metrics ? CheckMetricsAsync(context, identity)
            : _logins.CheckAsync(context, identity);

    private async ValueTask<Denial?> CheckMetricsAsync(HttpContext context, RequestIdentity identity)
    {
        if (await _logins.CheckAsync(context, identity) is { } denial)
        {
            return denial;
        }

        var status = await _metricsCheck.AskAsync(context.Request, identity);
        _logins.Learn(identity, status, null);
        return status switch
        {
            200 => null,
            401 => NodeLogins.NoCredentials(isInflux: false),
            403 => new(DenialKind.Forbidden, "the user lacks the right metrics"),
            429 => Denial.TooManyLogins,
            _ => new(DenialKind.Unchecked, "no node can check the right to read metrics; public_metrics = true needs none"),
        };
    }

    private static async Task TextAsync(
        HttpContext context, int status, string text, string type = "text/plain; version=0.0.4; charset=utf-8")
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = type;
        var bytes = Encoding.UTF8.GetBytes(text);
        context.Response.ContentLength = bytes.Length;
        await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
    }

    private UInt128 Draw()
    {
        lock (_lock)
        {
            return new UInt128(_random.Next(), _random.Next());
        }
    }
}
