using System.Net;
using Trefoil.Gateway.Http;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway;

/// <summary>What a gateway is told at start. Immutable.</summary>
public sealed record GatewayConfig
{
    /// <summary>The address its listeners bind to.</summary>
    public IPAddress Bind { get; init; } = IPAddress.Loopback;

    /// <summary>Port for Redis clients that know nothing of clusters.</summary>
    public int RespPort { get; init; } = 6379;

    /// <summary>Port for HTTP.</summary>
    public int HttpPort { get; init; } = 18181;

    /// <summary>Whom it serves over HTTP, and how much.</summary>
    public HttpGatewayOptions Http { get; init; } = new();

    /// <summary>RESP ports of some nodes of the cluster; one that answers is enough.</summary>
    public required IReadOnlyList<HostPort> Seeds { get; init; }

    /// <summary>What the nodes' RESP ports ask for, and what this one therefore asks its clients for; empty: nothing.</summary>
    public Func<string> Password { get; init; } = () => "";

    /// <summary>Redis clients at once.</summary>
    public int MaxClients { get; init; } = 10_000;

    /// <summary>The certificates for its listeners and its connections to nodes; null for plaintext.</summary>
    internal Tls? Tls { get; init; }

    /// <summary>Its audit log and node password. A gateway holds no users: the nodes check credentials.</summary>
    internal AccessControl Access { get; init; } = AccessControl.Open(TimeProvider.System);

    /// <summary>Bytes of one Redis client's commands, or of its unread replies, that may wait.</summary>
    internal long QueryBufferLimit { get; init; } = 1L << 30;

    internal OtlpSettings Otlp { get; init; } = new();

    /// <summary>How long a stopping gateway is unready but still serves, so that load balancers can notice.</summary>
    internal TimeSpan ShutdownDelay { get; init; }
}
