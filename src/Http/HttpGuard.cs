using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Trefoil.Security;

namespace Trefoil.Http;

/// <summary>The settings <c>cors_origins</c>, <c>read_rate</c>, <c>write_rate</c> and <c>public_metrics</c>.</summary>
internal sealed record HttpPolicy(
    IReadOnlyList<string> Origins, int ReadsPerSecond = 0, int WritesPerSecond = 0, bool PublicMetrics = false)
{
    /// <summary>The setting <c>trusted_proxies</c>.</summary>
    public IReadOnlyList<string> Proxies { get; init; } = [];

    public HostNames Hosts { get; init; } = new([], static () => []);

    /// <summary>Whether clients need no credentials; null if the server's own users tell.</summary>
    public Func<bool>? IsOpen { get; init; }
}

/// <summary>Authenticates a request and checks its route's right. Returns the denial, if any.</summary>
internal delegate ValueTask<Denial?> Authenticator(HttpContext context, RequestIdentity identity);

/// <summary>Admits requests by host, origin, credentials, right and rate before the body. Thread-safe.</summary>
internal sealed class HttpGuard(HttpPolicy policy, AccessControl access, Authenticator authenticate, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly CrossOrigin _origins = new(policy.Origins);
    private readonly TrustedProxies _proxies = new(policy.Proxies);
    private readonly RateLimiter _reads = new(policy.ReadsPerSecond);
    private readonly RateLimiter _writes = new(policy.WritesPerSecond);
    private readonly long _began = time.GetTimestamp();

    private bool IsOpen => policy.IsOpen?.Invoke() ?? access.Users.IsOpen;

    /// <summary>For an API outside a node, which has only the default user.</summary>
    public static HttpGuard Open() =>
        new(new([]), AccessControl.Open(TimeProvider.System), NodeLogins.CheckAsync, TimeProvider.System);

    /// <summary>The identity; null if the request has been answered.</summary>
    public async ValueTask<RequestIdentity?> AdmitAsync(IHttpApi api, HttpContext context)
    {
        var rule = api.Route(context);
        var isPublic = policy.PublicMetrics && rule is { Need: Need.Metrics, Pattern: "/metrics" };
        var identity = new RequestIdentity(context, isPublic ? rule with { Need = Need.Open } : rule, access, _proxies)
        {
            IsForeign = !_origins.Admit(context),
        };
        var isPreflight = CrossOrigin.IsPreflight(context.Request);
        Denial? denial;
        if (rule.Need != Need.Open && IsOpen && policy.Hosts.Refusal(context.Request) is { } refusal)
        {
            identity.AuditRefusal("the host is not among allowed_hosts");
            var writesPoints = rule is { IsInflux: true, Writes: true };
            denial = new(writesPoints ? DenialKind.ForeignHostOfPoints : DenialKind.ForeignOrigin, refusal);
        }
        else if (identity.IsForeign && (rule.Writes || isPreflight))
        {
            identity.AuditRefusal("foreign origin");
            denial = Denial.ForeignOrigin;
        }
        else if (isPreflight || (rule.Methods is not null && HttpMethods.IsOptions(context.Request.Method)))
        {
            if (isPreflight)
            {
                CrossOrigin.AnswerPreflight(context.Response);
            }

            if (rule.Methods is { } methods)
            {
                context.Response.StatusCode = StatusCodes.Status200OK;
                context.Response.Headers.Allow = string.Join(", ", methods);
            }

            return null;
        }
        else
        {
            denial = identity.Rule.Need == Need.Open ? null
                : await authenticate(context, identity) ?? Count(context, identity);
        }

        if (denial is null)
        {
            if (rule is { Need: Need.Admin, Writes: true, IsBulk: false })
            {
                identity.AuditAdmin();
            }

            return identity;
        }

        if (denial.Kind == DenialKind.Unauthenticated)
        {
            context.Response.Headers.WWWAuthenticate =
                rule.IsInflux ? "Basic realm=\"InfluxDB\"" : "Basic realm=\"Trefoil\", Bearer realm=\"Trefoil\"";
        }
        else if (denial.Kind == DenialKind.TooManyLogins)
        {
            context.Response.Headers.RetryAfter = "3";
        }

        await api.DenyAsync(context, denial);
        return null;
    }

    /// <summary>One IPv6 client usually has a whole /64. No user name has a ':'.</summary>
    private static string KeyOf(IPAddress? address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? ":" + Convert.ToHexString(address.GetAddressBytes(), 0, 8)
            : $":{address}";

    private Denial? Count(HttpContext context, RequestIdentity identity)
    {
        var limiter = identity.Rule.Load == Load.Write ? _writes : _reads;
        if (limiter.PerSecond == 0 || identity.Rule.Load == Load.None || identity.IsCounted)
        {
            return null;
        }

        var client = identity.ProvenName ?? KeyOf(identity.Address);
        RateDecision decision;
        lock (_gate)
        {
            decision = limiter.Take(client, time.GetElapsedTime(_began));
        }

        identity.IsCounted = true;
        var headers = context.Response.Headers;
        var wait = Math.Ceiling(decision.Wait.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        headers["RateLimit-Limit"] = limiter.PerSecond.ToString(CultureInfo.InvariantCulture);
        headers["RateLimit-Remaining"] = decision.Remaining.ToString(CultureInfo.InvariantCulture);
        headers["RateLimit-Reset"] = wait;
        if (decision.IsGranted)
        {
            return null;
        }

        headers.RetryAfter = wait;
        return new(DenialKind.RateLimited,
            $"the limit is {limiter.PerSecond} per second, burst {2 * limiter.PerSecond}");
    }
}
