using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Gateway.Http;

/// <summary>What the HTTP side of a gateway lets whom do. Immutable.</summary>
public sealed record HttpGatewayOptions
{
    /// <summary>Origins whose pages may use it from a browser, each as the browser sends it (<c>https://app.example</c>); <c>*</c>: all; empty: none.</summary>
    public IReadOnlyList<string> CorsOrigins { get; init; } = [];

    /// <summary>Reads a second that one client may make, twice as many at once; 0: no limit.</summary>
    public int ReadsPerSecond { get; init; }

    /// <summary>As <see cref="ReadsPerSecond"/>, of writes.</summary>
    public int WritesPerSecond { get; init; }

    internal bool PublicMetrics { get; init; }

    /// <summary>Addresses and networks whose <c>X-Forwarded-For</c> names the client.</summary>
    internal IReadOnlyList<string> TrustedProxies { get; init; } = [];

    internal HttpPolicy Policy => new(CorsOrigins, ReadsPerSecond, WritesPerSecond, PublicMetrics)
    {
        Proxies = TrustedProxies,
        Hosts = new(AllowedHosts, OwnNames),
        IsOpen = IsOpen,
    };

    /// <inheritdoc cref="HttpPolicy.IsOpen"/>
    internal Func<bool>? IsOpen { get; init; }

    /// <summary>Host names that need no entry in <see cref="AllowedHosts"/>.</summary>
    internal Func<IEnumerable<string>> OwnNames { get; init; } = static () => [];

    /// <summary>The audit log and the cluster's secret; null if there are none.</summary>
    internal AccessControl? Access { get; init; }

    /// <summary>True if its host's settings show that the cluster may need credentials.</summary>
    internal Func<bool> IsGuarded { get; init; } = static () => false;

    internal HttpLimits Limits { get; init; } = new();

    /// <summary>For its port and its connections to nodes; null for plaintext.</summary>
    internal Tls? Tls { get; init; }

    /// <summary>Registers the metrics of its host.</summary>
    internal Action<MetricRegistry>? MoreMetrics { get; init; }

    /// <summary>True once its host has begun to stop.</summary>
    internal Func<bool> IsStopping { get; init; } = static () => false;

    /// <summary>True while its host serves Redis clients, which is all there is to do for nodes without HTTP.</summary>
    internal Func<bool> ServesKeys { get; init; } = static () => false;

    /// <summary>Further host names that a port without authentication answers to; <c>*</c> for all.</summary>
    internal IReadOnlyList<string> AllowedHosts { get; init; } = [];
}
