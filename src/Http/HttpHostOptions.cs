using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Trefoil.Http;

/// <summary>What differs between listeners.</summary>
/// <param name="Endpoint">The address to serve.</param>
/// <param name="Transport">Accepts the connections and limits their number.</param>
/// <param name="Listen">Sets the protocols or a connection handler.</param>
internal sealed record HttpHostOptions(
    IPEndPoint Endpoint, IConnectionListenerFactory Transport, Action<ListenOptions> Listen)
{
    /// <summary>Null for a port without TLS.</summary>
    public TlsGate? Tls { get; init; }

    public Action<KestrelServerLimits>? Limits { get; init; }

    public Action<IServiceCollection>? Services { get; init; }

    public Action<IApplicationBuilder>? Application { get; init; }

    /// <summary>How long requests may still run once the host stops.</summary>
    public TimeSpan StopDeadline { get; init; } = TimeSpan.FromSeconds(5);
}
