using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Trefoil.TimeSeries.Http;

/// <summary>The port that clients of InfluxDB know: a Kestrel host of its own, with default scheduling, so a long query holds no socket's thread.</summary>
public sealed class TimeSeriesListener : IAsyncDisposable
{
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(5);

    /// <summary>A body that comes more slowly on average is refused with 503, so that nobody holds the memory for bodies for long.</summary>
    internal static readonly MinDataRate SlowestBody = new(bytesPerSecond: 16 << 10, gracePeriod: TimeSpan.FromSeconds(10));

    private readonly KestrelServer _kestrel;
    private readonly ServiceProvider _services;
    private readonly TimeSeriesApi _api;

    private TimeSeriesListener(KestrelServer kestrel, ServiceProvider services, TimeSeriesApi api) => (_kestrel, _services, _api) = (kestrel, services, api);

    /// <summary>Listens on <paramref name="endpoint"/>.</summary>
    /// <exception cref="IOException">The address is in use or not ours.</exception>
    public static Task<TimeSeriesListener> StartAsync(
        TimeSeriesApi api, IPEndPoint endpoint, CancellationToken cancellation) =>
        StartAsync(api, endpoint, null, cancellation);

    /// <summary>The same, with a host's own limits: <c>limit</c> adjusts Kestrel's and returns the transport.</summary>
    internal static async Task<TimeSeriesListener> StartAsync(
        TimeSeriesApi api, IPEndPoint endpoint, Func<KestrelServerLimits, IConnectionListenerFactory>? limit,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var options = new KestrelServerOptions { ApplicationServices = services, AddServerHeader = false };
        options.Limits.MaxRequestBodySize = null; // each route has its own limit, and says so in its words
        options.Limits.MinRequestBodyDataRate = SlowestBody;
        options.Limits.MaxConcurrentConnections = TimeSeriesApi.MaxConnections;
        options.Limits.MaxRequestLineSize = 64 << 10; // queries come by GET, percent-encoded
        options.Listen(endpoint, listen => listen.Protocols = HttpProtocols.Http1AndHttp2);
        var logs = services.GetRequiredService<ILoggerFactory>();
        var transport = limit?.Invoke(options.Limits)
            ?? new SocketTransportFactory(Options.Create(new SocketTransportOptions()), logs);
        var kestrel = new KestrelServer(Options.Create(options), transport, logs);
        try
        {
            await kestrel.StartAsync(new Application(api), cancellation);
        }
        catch (SocketException error)
        {
            // Kestrel translates a refused bind, not a listen that another process's came before.
            throw new IOException(error.Message, error);
        }

        return new TimeSeriesListener(kestrel, services, api);
    }

    /// <summary>Ends queries, lets requests finish for a few seconds, closes the port; then disposes the API.</summary>
    public async ValueTask DisposeAsync()
    {
        _api.Stop();
        using var deadline = new CancellationTokenSource(StopDeadline);
        await _kestrel.StopAsync(deadline.Token);
        _kestrel.Dispose();
        await _services.DisposeAsync();
        _api.Dispose();
    }

    private sealed class Application(TimeSeriesApi api) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => api.HandleAsync(context);

        public void DisposeContext(HttpContext context, Exception? exception)
        {
        }
    }
}
