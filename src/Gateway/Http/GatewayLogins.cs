using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Gateway.Http;

/// <summary>Remembers the nodes' verdicts on credentials, since a gateway has no users of its own.</summary>
internal sealed class GatewayLogins(TimeProvider time)
{
    private const int MaxAccepted = 10_000;

    private readonly LoginThrottle _throttle = new(burst: 10, TimeSpan.FromSeconds(3), time);
    private readonly ConcurrentDictionary<string, string> _accepted = []; // user names, by the credentials' digests

    /// <summary>The gateway's authenticator. It rejects only a client with too many failed logins.</summary>
    public ValueTask<Denial?> CheckAsync(HttpContext context, RequestIdentity identity)
    {
        var isInflux = identity.Rule.IsInflux;
        if (Credentials.Read(Credentials.TextOf(context.Request, isInflux), isInflux) is not { } given)
        {
            return default;
        }

        (identity.Unchecked, identity.ProvenName) = (given, _accepted.GetValueOrDefault(given.Digest));

        // Only tokens are exempt: letting a known password pass would confirm a guess.
        if ((identity.ProvenName is not null && given.Secret.AsSpan().StartsWith("tfl_"u8))
            || !_throttle.IsThrottled(identity.Address, given.Name ?? User.DefaultName))
        {
            return default;
        }

        identity.AuditRefusal("too many failed logins");
        return new(Denial.TooManyLogins);
    }

    /// <summary>Records the status of a node's response, and the user that it names, if any.</summary>
    public void Learn(RequestIdentity identity, int status, string? user)
    {
        if (identity.Unchecked is not { } given)
        {
            return;
        }

        if (status == StatusCodes.Status401Unauthorized)
        {
            _accepted.TryRemove(given.Digest, out _);
            _throttle.Failed(identity.Address, given.Name ?? User.DefaultName);
            identity.AuditRefusal("wrong credentials");
        }
        else if (user is not null && user != identity.ProvenName)
        {
            if (_accepted.Count >= MaxAccepted)
            {
                _accepted.Clear();
            }

            _accepted[given.Digest] = user;
        }
    }
}
