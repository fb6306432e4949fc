using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Trefoil.Sharding;

namespace Trefoil.Node.Configuration;

/// <summary>The addresses that a node tells clients and other nodes. Behind NAT they differ from those it binds.</summary>
internal static class Announcement
{
    public static NodeEndpoints Of(NodeConfig config)
    {
        var ports = config.AnnouncedPorts;
        return new NodeEndpoints(
            config.Announced, config.AnnounceHostname, Or(ports.RespPort, config.RespPort),
            Or(ports.ApiPort, config.ApiPort), Or(ports.GatewayPort, config.GatewayPort),
            Or(ports.RpcPort, config.RpcPort), Or(ports.SwimPort, config.SwimPort),
            Or(ports.LineProtocolPort, config.LineProtocolPort));

        static int Or(int announced, int bound) => announced == 0 ? bound : announced;
    }

    /// <summary>Replaces a wildcard, at which nobody can reach the node, with one of this machine's addresses.</summary>
    public static NodeConfig WithRoutableHost(NodeConfig config)
    {
        if (!IPAddress.TryParse(config.Announced, out var host) || !IsWildcard(host))
        {
            return config;
        }

        var address = IPAddress.TryParse(config.Bind, out var bind) && !IsWildcard(bind) ? bind
            : config.Seeds.Select(seed => SourceFor(seed.Host, host.AddressFamily)).OfType<IPAddress>().FirstOrDefault()
            ?? InterfaceAddress(host.AddressFamily);
        return config with { AnnounceHost = address.ToString() };
    }

    /// <summary>ADDRESS/0 is the wildcard of that address's family. Any other text stays as it is.</summary>
    public static string Widened(string bind) =>
        bind.EndsWith("/0", StringComparison.Ordinal) && IPAddress.TryParse(bind[..^2], out var address)
            ? $"{(address.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any)}"
            : bind;

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>The address from which packets to a seed would be sent. Connecting a UDP socket sends none.</summary>
    private static IPAddress? SourceFor(string seed, AddressFamily family)
    {
        if (!IPAddress.TryParse(seed, out var target) || target.AddressFamily != family)
        {
            return null;
        }

        using var socket = new Socket(family, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Connect(target, 1);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    /// <summary>Prefers an interface with a gateway; loopback if the machine has no other address.</summary>
    private static IPAddress InterfaceAddress(AddressFamily family) => NetworkInterface.GetAllNetworkInterfaces()
        .Where(card => card.OperationalStatus != OperationalStatus.Down).Select(card => card.GetIPProperties())
        .OrderByDescending(card => card.GatewayAddresses.Count > 0)
        .SelectMany(card => card.UnicastAddresses, (_, unicast) => unicast.Address)
        .FirstOrDefault(address =>
            address.AddressFamily == family && !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal)
        ?? (family == AddressFamily.InterNetwork ? IPAddress.Loopback : IPAddress.IPv6Loopback);
}
