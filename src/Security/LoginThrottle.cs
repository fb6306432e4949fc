using System.Net;
using System.Net.Sockets;

namespace Trefoil.Security;

/// <summary>Limits failed logins for each pair of address and user name: a burst, then one per interval.</summary>
internal sealed class LoginThrottle(int burst, TimeSpan interval, TimeProvider time)
{
    private const int MaxEntries = 10_000;

    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private readonly Dictionary<(IPAddress?, string), TimeSpan> _forgivenAt = [];

    public bool IsThrottled(IPAddress? from, string name)
    {
        lock (_gate)
        {
            return _forgivenAt.Count > 0 && _forgivenAt.TryGetValue(Key(from, name), out var forgiven)
                && forgiven - time.GetElapsedTime(_began) > (burst - 1) * interval;
        }
    }

    /// <remarks>The time that the check took earns no new attempt, or a slow machine would never throttle.</remarks>
    public void Failed(IPAddress? from, string name, TimeSpan took = default)
    {
        lock (_gate)
        {
            var (now, key) = (time.GetElapsedTime(_began), Key(from, name));
            if (_forgivenAt.Count >= MaxEntries)
            {
                // The pairs with the fewest recent failures go first.
                foreach (var (old, _) in _forgivenAt.OrderBy(entry => entry.Value).Take(MaxEntries / 2).ToList())
                {
                    _forgivenAt.Remove(old);
                }
            }

            var forgiven = _forgivenAt.GetValueOrDefault(key) + took;
            _forgivenAt[key] = (forgiven > now ? forgiven : now) + interval;
        }
    }

    /// <summary>One IPv6 client usually has a whole /64.</summary>
    private static (IPAddress?, string) Key(IPAddress? from, string name) => (
        from is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? new IPAddress([.. from.GetAddressBytes()[..8], .. new byte[8]])
            : from,
        name.Length > 64 ? "" : name);
}
