using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>The setting <c>trusted_proxies</c>: whose <c>X-Forwarded-For</c> names the client.</summary>
/// <param name="entries">Addresses and networks that have passed <see cref="Problem"/>.</param>
internal sealed class TrustedProxies(IEnumerable<string> entries)
{
    private readonly IPNetwork[] _networks = [.. entries.Select(entry => NetworkOf(entry)!.Value)];

    /// <summary>What is wrong with the setting; null if nothing is.</summary>
    public static string? Problem(IEnumerable<string> entries) =>
        entries.FirstOrDefault(entry => NetworkOf(entry) is null) is { } wrong
            ? $"trusted_proxies must hold IP addresses or networks like 10.0.0.5 or 10.0.0.0/24, not '{wrong}'"
            : null;

    /// <summary>The last address that is not a trusted proxy. A client can write anything before its own.</summary>
    public IPAddress? ClientOf(HttpContext context)
    {
        var client = context.Connection.RemoteIpAddress;
        var hops = IsTrusted(client) ? context.Request.Headers["X-Forwarded-For"].ToString().AsSpan() : [];
        while (!hops.IsEmpty && IsTrusted(client))
        {
            var comma = hops.LastIndexOf(',');
            if (!IPEndPoint.TryParse(hops[(comma + 1)..].Trim(), out var hop)) // some proxies add the port
            {
                break;
            }

            client = hop.Address;
            hops = hops[..Math.Max(comma, 0)];
        }

        return client;
    }

    private static IPNetwork? NetworkOf(string entry)
    {
        // The parser also reads "10" and "010.0.0.1", as addresses that nobody meant.
        var host = entry.Split('/')[0];
        if (!IPAddress.TryParse(host, out var address)
            || (address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != host))
        {
            return null;
        }

        return host == entry ? new IPNetwork(address, 8 * address.GetAddressBytes().Length)
            : IPNetwork.TryParse(entry, out var network) ? network
            : null;
    }

    private bool IsTrusted(IPAddress? address)
    {
        foreach (var network in _networks)
        {
            if (address is not null && network.Contains(address))
            {
                return true;
            }
        }

        return false;
    }
}
