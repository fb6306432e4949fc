using System.Net;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.TimeSeries.Http;

/// <summary>Serves a <see cref="TimeSeriesApi"/> on a port.</summary>
internal sealed class TimeSeriesListener : IAsyncDisposable
{
    private readonly TimeSeriesApi _api;
    private HttpHost? _host;

    private TimeSeriesListener(HttpHost host, TimeSeriesApi api) => (_host, _api) = (host, api);

    /// <summary>Listens on <paramref name="endpoint"/>.</summary>
    /// <exception cref="IOException">The address is in use or not ours.</exception>
    public static Task<TimeSeriesListener> StartAsync(
        TimeSeriesApi api, IPEndPoint endpoint, CancellationToken cancellation) =>
        StartAsync(api ?? throw new ArgumentNullException(nameof(api)), endpoint, new(), cancellation);

    internal static async Task<TimeSeriesListener> StartAsync(
        TimeSeriesApi api, IPEndPoint endpoint, HttpLimits limits, CancellationToken cancellation, Tls? tls = null) =>
        new(await HttpHost.StartAsync(
            HttpPipeline.For(api, endpoint, limits) with { Tls = TlsGate.ForHttp(tls) }, cancellation), api);

    /// <summary>Ends queries, lets requests finish for a few seconds, closes the port; then disposes the API.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is { } host)
        {
            _api.Stop();
            await host.DisposeAsync();
            _api.Dispose();
        }
    }
}
