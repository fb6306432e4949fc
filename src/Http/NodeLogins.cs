using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Trefoil.Security;

namespace Trefoil.Http;

/// <summary>The <see cref="Authenticator"/> of a node, which has the users.</summary>
internal static class NodeLogins
{
    public static async ValueTask<Denial?> CheckAsync(HttpContext context, RequestIdentity identity)
    {
        var (access, isInflux) = (identity.Access, identity.Rule.IsInflux);
        var text = Credentials.TextOf(context.Request, isInflux);
        var state = text.Length == 0 ? null : context.Features.Get<IPersistentStateFeature>()?.State;
        var caller = access.Anonymous;
        if (state is not null && state.TryGetValue(typeof(LastLogin), out var last) && ((LastLogin)last!).Fits(text))
        {
            caller = ((LastLogin)last).Caller;
        }
        else if (Read(text, isInflux, access) is { } given && !IsIgnored(given, access))
        {
            var login = await access.LoginAsync(given.Name, given.Secret, identity.Address, identity.Voucher);
            if (login.Caller is null)
            {
                return login.IsThrottled ? Denial.TooManyLogins
                    : login.IsEarly ? new(DenialKind.Unchecked, Login.Early)
                    : new(DenialKind.Unauthenticated, isInflux ? "authorization failed" : "wrong user, password or token");
            }

            caller = login.Caller;
            state?[typeof(LastLogin)] = new LastLogin(text, caller);
        }

        if (caller.User is not { } user)
        {
            identity.AuditRefusal("no credentials");
            return NoCredentials(isInflux);
        }

        (identity.Caller, identity.ProvenName) = (caller, caller.IsProven ? caller.Name : null);
        if (caller.IsProven && context.Request.Headers.ContainsKey(RequestIdentity.ForwardedHeader))
        {
            context.Response.Headers[RequestIdentity.UserHeader] = caller.Name;
        }

        if (Lack(user, identity.Rule) is not { } lack)
        {
            return null;
        }

        identity.AuditRefusal($"needs {lack}");
        return new(DenialKind.Forbidden, identity.Rule.Need == Need.WritePoints
            ? $"\"{user.Name}\" user is not authorized to write to database \"{identity.Rule.Database}\""
            : $"user '{user.Name}' lacks the right {lack}");
    }

    public static Denial NoCredentials(bool isInflux) => new(DenialKind.Unauthenticated, isInflux
        ? "unable to parse authentication credentials"
        : "send a user and password with Basic authentication, or a token with Bearer");

    /// <summary>The right on claims that a route needs; none for other routes.</summary>
    public static Rights RightsOf(Need need) => need switch
    {
        Need.ReadClaims => Rights.Read,
        Need.WriteClaims => Rights.Write,
        Need.ReviewClaims => Rights.Review,
        Need.AdminClaims => Rights.Admin,
        _ => Rights.None,
    };

    /// <summary>The right as a user's rules name it.</summary>
    public static string NameOf(Need need) => need switch
    {
        Need.Admin or Need.Metrics => need.ToString().ToLowerInvariant(),
        Need.Open => "none",
        Need.Login => "any user",
        Need.WritePoints => "db:write",
        Need.ReadPoints => "db:read",
        _ => "claims:" + RightsOf(need).ToString().ToLowerInvariant(),
    };

    /// <summary>The right that the user lacks for a route; null if the user has it for any subject.</summary>
    public static string? Lack(User user, RouteRule rule) => user.IsAdmin || rule.Need switch
    {
        Need.Open or Need.Login => true,
        Need.Admin => false,
        Need.Metrics => user.ReadsMetrics,
        Need.WritePoints => user.MayOnDatabase(Rights.Write, rule.Database),
        Need.ReadPoints => user.MayOnDatabase(Rights.Read, rule.Database),
        var need => user.Claims.Any(grant => (grant.Rights & RightsOf(need)) != 0),
    } ? null : NameOf(rule.Need);

    /// <summary>The default user's password may have a colon too, so a pair must begin with a user's name.</summary>
    private static Credentials? Read(string text, bool isInflux, AccessControl access)
    {
        var given = Credentials.Read(text, isInflux);
        var pair = isInflux ? given?.AsPair() : null;
        var mayNameUser = pair is not null && (access.Users.Find(pair.Name!) is not null || !access.Store.HasUsers);
        return mayNameUser ? pair : given;
    }

    /// <summary>Agents send dummy user names when none is needed, and InfluxDB without users accepts them.</summary>
    private static bool IsIgnored(Credentials given, AccessControl access) =>
        access.Anonymous.User is { IsAdmin: true } && given.Name is { } name && access.Users.Find(name) is null;

    /// <summary>A connection's last login.</summary>
    private sealed class LastLogin(string text, Caller caller)
    {
        public Caller Caller => caller;

        /// <summary>Compares in constant time, since the clients of a gateway share its connections.</summary>
        public bool Fits(string given) => caller is { IsProven: true, User: not null }
            && CryptographicOperations.FixedTimeEquals(
                MemoryMarshal.AsBytes(text.AsSpan()), MemoryMarshal.AsBytes(given.AsSpan()));
    }
}
