using System.Net;
using Microsoft.AspNetCore.Http;
using Trefoil.Security;

namespace Trefoil.Http;

/// <summary>The client of one request, as identified by <see cref="HttpGuard"/>.</summary>
internal sealed class RequestIdentity
{
    /// <summary>Set by nodes and gateways: their proof, 1 if a rate limit has counted the request, the client's
    /// address, and an optional voucher.</summary>
    public const string ForwardedHeader = "X-Trefoil-Forwarded";

    /// <summary>Tells a gateway which user a node authenticated.</summary>
    public const string UserHeader = "X-Trefoil-User";

    private readonly string _method;

    public RequestIdentity(HttpContext context, RouteRule rule, AccessControl access, TrustedProxies? proxies = null)
    {
        (_method, Rule, Access) = (context.Request.Method, rule, access);
        Address = proxies?.ClientOf(context) ?? context.Connection.RemoteIpAddress;
        if (context.Request.Headers[ForwardedHeader] is [{ } text]
            && text.Split(' ') is [var proof, var counted, var from, .. var more] && access.IsForwardProof(proof))
        {
            (IsForwarded, IsCounted, Voucher) = (true, counted == "1", more.FirstOrDefault());
            Address = IPAddress.TryParse(from, out var address) ? address : Address;
        }
    }

    public RouteRule Rule { get; }

    public AccessControl Access { get; }

    public IPAddress? Address { get; }

    /// <summary>The request comes from a node or gateway that knows the cluster's secret.</summary>
    public bool IsForwarded { get; }

    public bool IsCounted { get; set; }

    /// <summary>See <see cref="AccessControl.VoucherFor"/>.</summary>
    public string? Voucher { get; }

    /// <summary>A cross-origin page may have sent the request, so it must change nothing.</summary>
    public bool IsForeign { get; init; }

    /// <summary>The authenticated user's name; null for an anonymous client.</summary>
    public string? ProvenName { get; set; }

    /// <summary>Set only on a gateway, which leaves the check to a node.</summary>
    public Credentials? Unchecked { get; set; }

    /// <summary>Null on a gateway and on an open route.</summary>
    public Caller? Caller { get; set; }

    /// <summary>The user's rights at this moment: none after a revocation.</summary>
    public User User => Caller?.User ?? Nobody;

    private static User Nobody { get; } = new("-");

    /// <summary>The value of <see cref="ForwardedHeader"/> for passing this request on.</summary>
    public string Forwarding(bool isCounted, bool vouches = false) =>
        $"{Access.ForwardProof} {(isCounted ? '1' : '0')} {Address}"
        + (vouches && Caller is not null && Access.VoucherFor(Caller) is { } voucher ? $" {voucher}" : "");

    public void AuditRefusal(string reason) =>
        Access.Audit.Refused(Caller?.Name ?? ProvenName, Address, $"{_method} {Rule.Pattern}", reason);

    public void AuditAdmin(string detail = "") =>
        Access.Audit.Admin(Caller?.Name, Address, $"{_method} {Rule.Pattern} {detail}".TrimEnd());
}
