using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Trefoil.Gateway.Upstreams;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Http;

namespace Trefoil.Gateway.Http;

/// <summary>The HTTP port of a gateway: health and limits are its own affair, everything else a node's.</summary>
public sealed class HttpGateway : IAsyncDisposable, IHttpApi
{
    /// <summary>The default longest body for the HTTP API: a batch of the largest size plus 1 MiB.</summary>
    public const int MostBodyBytes = 17 << 20;

    private static readonly TimeSpan LongestTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Func<SeenCluster> _cluster;
    private readonly Func<string> _moreMetrics;
    private readonly ILogger _log;
    private readonly TimeProvider _time;
    private readonly Prng _random; // under _lock, as are the allowances
    private readonly Allowances _reads;
    private readonly Allowances _writes;
    private readonly CrossOrigin _origins;
    private readonly Deadlines _deadlines;
    private readonly Forwarder _assertions;
    private readonly Forwarder _timeSeries;
    private readonly ReadinessCheck _readiness;
    private readonly Func<bool> _isStopping;
    private readonly MetricRegistry _metrics = new();
    private readonly RequestMetrics _requests;
    private readonly long _start;
    private HttpHost? _host;

    private HttpGateway(Func<SeenCluster> cluster, HttpGatewayOptions options, Func<string> moreMetrics, ILogger log, TimeProvider time, Prng random)
    {
        (_cluster, _moreMetrics, _log, _time, _random) = (cluster, moreMetrics, log, time, random);
        (_reads, _writes, _origins) = (new Allowances(options.ReadsPerSecond), new Allowances(options.WritesPerSecond), new CrossOrigin(options.CorsOrigins));
        _deadlines = new Deadlines(time);
        var (limits, memory) = (options.Limits, new BodyBudget(options.Limits.BodyMemory));
        _assertions = new Forwarder(new AssertionRoute(limits), cluster, memory, random.Fork(), _deadlines, time, options.Tls?.Dialer);
        _timeSeries = new Forwarder(new TimeSeriesRoute(limits), cluster, memory, random.Fork(), _deadlines, time, options.Tls?.Dialer);
        (_readiness, _isStopping) = (new(_assertions, _timeSeries, options.ServesKeys), options.IsStopping);
        _requests = GatewayMetrics.Register(_metrics, [_assertions.Calls, _timeSeries.Calls], cluster);
        options.MoreMetrics?.Invoke(_metrics);
        _start = time.GetTimestamp();
    }

    /// <summary>Listens on <paramref name="endpoint"/>.</summary>
    /// <param name="endpoint">Where.</param>
    /// <param name="cluster">As it is known now; any thread asks. The same object while nothing has changed.</param>
    /// <param name="options">Who may do what.</param>
    /// <param name="moreMetrics">Text for <c>/metrics</c> besides its own.</param>
    /// <param name="log">Told of requests that failed.</param>
    /// <param name="time">For time-outs.</param>
    /// <param name="random">For choices and ids.</param>
    /// <exception cref="IOException">The address is in use or not ours.</exception>
    public static async Task<HttpGateway> StartAsync(
        IPEndPoint endpoint, Func<SeenCluster> cluster, HttpGatewayOptions options, Func<string> moreMetrics, ILogger log, TimeProvider time, Prng random)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(random);
        ArgumentNullException.ThrowIfNull(time);
        var gateway = new HttpGateway(cluster, options, moreMetrics, log, time, random);

        // Nothing here blocks, so a request stays on the thread that read it: each change of threads is a tenth of what a gateway adds.
        var host = HttpPipeline.For(
            gateway, endpoint, options.Limits,
            new() { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false });
        try
        {
            gateway._host = await HttpHost.StartAsync(
                host with
                {
                    Listen = listen => listen.Protocols = HttpProtocols.Http1,
                    Tls = TlsGate.ForHttp(options.Tls),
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

    bool IHttpApi.IsStopping => false;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await (_host?.DisposeAsync() ?? ValueTask.CompletedTask);
        _metrics.Dispose();
        _assertions.Dispose();
        _timeSeries.Dispose();
        _deadlines.Dispose();
    }

    Task IHttpApi.HandleAsync(HttpContext context)
    {
        TraceContext.Ensure(context, Draw);
        return AnswerAsync(context, ForwarderOf(context));
    }

    Task IHttpApi.RefuseAsync(HttpContext context, int status, string detail) =>
        ForwarderOf(context).Route.RefuseAsync(context, Problem.Of(status), detail);

    void IHttpApi.Faulted(string requestId, Exception fault) => GatewayLog.RequestFaulted(_log, requestId, fault);

    void IHttpApi.Completed(HttpContext context, TimeSpan took)
    {
        var status = context.Response.StatusCode;
        _requests.Record(context, took);
        if (status >= 500)
        {
            GatewayLog.RequestFailed(
                _log, context.TraceIdentifier, context.Request.Method, context.Request.Path, status);
        }
    }

    private Forwarder ForwarderOf(HttpContext context) =>
        TimeSeriesRoute.Has(context.Request.Path.Value) ? _timeSeries : _assertions;

    private async Task AnswerAsync(HttpContext context, Forwarder forwarder)
    {
        switch (context.Request.Path.Value)
        {
            case "/healthz":
                await TextAsync(context, 200, "ok\n");
                return;
            case "/health" when _isStopping():
                await TimeSeriesApi.HealthAsync(context, "the gateway is stopping");
                return;
            case "/readyz" when _isStopping():
                await Problem.Stopping.AnswerAsync(context, "the gateway is stopping");
                return;
            case "/readyz" when _cluster().Topology.Nodes.Count == 0:
                await Problem.NoNode.AnswerAsync(context, "the gateway has not received the topology from a seed yet");
                return;
            case "/readyz" when await _readiness.RunAsync(_cluster()) is { } reasons:
                await Problem.NotReady.AnswerAsync(context, reasons);
                return;
            case "/readyz":
                await TextAsync(context, 200, "ready\n");
                return;
            case "/metrics":
                await _metrics.AnswerAsync(context, _moreMetrics());
                return;
        }

        if (!await _origins.AdmitAsync(context) || !await AllowAsync(context, forwarder.Route))
        {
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

        await forwarder.ForwardAsync(context, timeout);
    }

    /// <summary>A client is who its credentials say, or its address.</summary>
    private async Task<bool> AllowAsync(HttpContext context, Route route)
    {
        var load = route.LoadOf(context.Request);
        var allowances = load == Load.Write ? _writes : _reads;
        if (allowances.PerSecond == 0 || load == Load.None)
        {
            return true;
        }

        var client = context.Request.Headers.Authorization is [{ Length: > 0 } key] ? key : context.Connection.RemoteIpAddress?.ToString() ?? "";
        Allowance allowance;
        lock (_lock)
        {
            allowance = allowances.Take(client, _time.GetElapsedTime(_start));
        }

        var (headers, wait) = (context.Response.Headers, Math.Ceiling(allowance.Wait.TotalSeconds).ToString(CultureInfo.InvariantCulture));
        headers["RateLimit-Limit"] = allowances.PerSecond.ToString(CultureInfo.InvariantCulture);
        headers["RateLimit-Remaining"] = allowance.Remaining.ToString(CultureInfo.InvariantCulture);
        headers["RateLimit-Reset"] = wait;
        if (!allowance.IsGranted)
        {
            headers.RetryAfter = wait;
            await route.RefuseAsync(context, Problem.RateLimited, $"the limit is {allowances.PerSecond} per second, burst {2 * allowances.PerSecond}");
        }

        return allowance.IsGranted;
    }

    private static async Task TextAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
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
