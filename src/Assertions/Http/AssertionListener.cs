using System.Net;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Assertions.Http;

/// <summary>Serves an <see cref="AssertionApi"/> on a port.</summary>
internal sealed class AssertionListener : IAsyncDisposable
{
    private readonly AssertionApi _api;
    private HttpHost? _host;

    private AssertionListener(HttpHost host, AssertionApi api) => (_host, _api) = (host, api);

    /// <summary>Listens on <paramref name="endpoint"/>.</summary>
    /// <exception cref="IOException">The address is in use or not ours.</exception>
    public static Task<AssertionListener> StartAsync(
        AssertionApi api, IPEndPoint endpoint, CancellationToken cancellation) =>
        StartAsync(api ?? throw new ArgumentNullException(nameof(api)), endpoint, new(), cancellation);

    internal static async Task<AssertionListener> StartAsync(
        AssertionApi api, IPEndPoint endpoint, HttpLimits limits, CancellationToken cancellation, Tls? tls = null) =>
        new(await HttpHost.StartAsync(
            HttpPipeline.For(api, endpoint, limits) with { Tls = TlsGate.ForHttp(tls) }, cancellation), api);

    /// <summary>Ends feeds, lets requests finish for a few seconds, closes the port; then disposes the API.</summary>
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
