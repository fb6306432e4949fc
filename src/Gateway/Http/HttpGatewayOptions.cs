using Trefoil.Http;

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

    internal HttpLimits Limits { get; init; } = new();

    /// <summary>Further host names that a port without authentication answers to; <c>*</c> for all.</summary>
    internal IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <param name="ownNames">Host names that need no entry in <see cref="AllowedHosts"/>.</param>
    internal HttpPolicy PolicyFor(Func<IEnumerable<string>> ownNames) =>
        new(CorsOrigins, ReadsPerSecond, WritesPerSecond, PublicMetrics)
        {
            Proxies = TrustedProxies,
            Hosts = new(AllowedHosts, ownNames),
        };
}
