using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;

namespace Trefoil.Gateway.Http;

/// <summary>Asks a node whether a client may read metrics, trying <paramref name="forwarders"/> in order.
/// <paramref name="isGuarded"/> is true if the gateway's own settings show that the cluster may need
/// credentials.</summary>
internal sealed class MetricsCheck(Forwarder[] forwarders, Func<SeenCluster> cluster, Func<bool> isGuarded)
{
    private const int MaxRemembered = 1000;

    /// <summary>Longer than a probe: a node hashes passwords slowly, and one at a time.</summary>
    private static readonly TimeSpan ForLogin = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, bool> _allowed = []; // by the credentials' digests
    private volatile bool _wasRefused;

    /// <summary>Returns a node's 200, 401, 403 or 429; 503 if no node responds and the client is unknown.</summary>
    /// <remarks>Metrics matter most during an outage, so a client's last verdict holds until a node responds.</remarks>
    public async Task<int> AskAsync(HttpRequest request, RequestIdentity identity)
    {
        var (seen, key) = (cluster(), identity.Unchecked?.Digest ?? "");
        KeyValuePair<string, string>[] headers =
        [
            new(RequestIdentity.ForwardedHeader, identity.Forwarding(isCounted: true)),
            .. request.Headers.Authorization is [{ } credentials]
                ? [new("Authorization", credentials)]
                : Array.Empty<KeyValuePair<string, string>>(),
        ];
        var most = IsKnown(key) ? NodeCalls.ForProbe : ForLogin;
        foreach (var node in seen.Topology.Machines.Where(node => !seen.Dead.Contains(node.Id)).Take(Forwarder.MostAttempts))
        {
            foreach (var forwarder in forwarders.Where(forwarder => forwarder.Route.PortOf(node).Port > 0))
            {
                var answer = await forwarder.Calls.ProbeAsync(forwarder.Route.PortOf(node), "/metrics", headers, most);
                if (answer.Status is (200 or 401 or 403 or 429) and { } status)
                {
                    Remember(key, status);
                    return status;
                }

                if (!answer.IsClosed)
                {
                    break;
                }
            }
        }

        return IsKnown(key) ? 200 : 503;
    }

    private bool IsKnown(string key) => _allowed.ContainsKey(key) || !(_wasRefused || isGuarded());

    private void Remember(string key, int status)
    {
        if (status != 200)
        {
            _wasRefused = true;
            _allowed.TryRemove(key, out _);
        }
        else if (_allowed.Count < MaxRemembered)
        {
            _allowed[key] = true;
        }
    }
}
