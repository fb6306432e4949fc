using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Trefoil.Http;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>The RESP port: a Kestrel host of its own, apart from HTTP's, with everything scheduled inline on one I/O thread.</summary>
internal sealed class KestrelTransport : IAsyncDisposable
{
    private readonly HttpHost[] _hosts;
    private readonly KeyValueServer _server;
    private readonly ITimer _timer;
    private int _isTicking;

    private KestrelTransport(HttpHost[] hosts, KeyValueServer server)
    {
        (_hosts, _server) = (hosts, server);
        _timer = server.Time.CreateTimer(_ => Tick(), null, TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(100));
    }

    /// <summary>Listens on <paramref name="endpoint"/>.</summary>
    /// <exception cref="IOException">The address is in use or not ours.</exception>
    public static async Task<KestrelTransport> StartAsync(KeyValueServer server, IPEndPoint endpoint, CancellationToken cancellation)
    {
        var host = await ListenAsync(server, endpoint, cancellation);
        try
        {
            return server.Primary.DataPort is > 0 and var port
                ? new([host, await ListenAsync(server, new(endpoint.Address, port), cancellation)], server)
                : new([host], server);
        }
        catch (IOException error)
        {
            await host.DisposeAsync();
            throw new DataPortException(error);
        }
    }

    private static Task<HttpHost> ListenAsync(
        KeyValueServer server, IPEndPoint endpoint, CancellationToken cancellation)
    {
        var sockets = new SocketConnectionFactoryOptions { IOQueueCount = 0, UnsafePreferInlineScheduling = true };
        var listener = new ClientListener(sockets, ClientListener.RespRefusal, int.MaxValue)
        {
            Refused = () => server.Statistics.RejectedConnections++,
        };
        var host = new HttpHostOptions(
            endpoint, listener, listen => listen.UseConnectionHandler<RespConnectionHandler>())
        {
            Services = services => services.AddSingleton(server).AddSingleton<RespConnectionHandler>(),
            Tls = TlsGate.ForResp(server.Tls),
            StopDeadline = Timeout.InfiniteTimeSpan,
        };
        return HttpHost.StartAsync(host, cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _server.Busy.TryStop();
        await _timer.DisposeAsync();
        _server.Pause.End();
        foreach (var client in _server.Clients.All)
        {
            client.Abort();
        }

        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
        }
    }

    /// <summary>One at a time: ticks that wait for a script's locks would take all threads of the pool.</summary>
    private void Tick()
    {
        if (Interlocked.Exchange(ref _isTicking, 1) == 0)
        {
            _server.Tick();
            Volatile.Write(ref _isTicking, 0);
        }
    }
}
