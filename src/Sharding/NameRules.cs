using System.Text;
using System.Text.Unicode;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>What a node's configuration and a cluster file accept as names. Each returns the problem, or null.</summary>
internal static class NameRules
{
    private const int MaxDnsNameBytes = 253;

    /// <summary>The limit of SWIM's header.</summary>
    private const int MaxClusterName = 64;

    public static string? ClusterName(string name) => Ascii("cluster_name", name, MaxClusterName);

    public static string? Host(string key, string host) => host.Length == 0 ? null : Ascii(key, host, NodeEndpoints.MaxHostBytes);

    /// <summary>SWIM does not carry it, so it may be any text.</summary>
    public static string? Hostname(string key, string name) => Bytes(key, name, NodeEndpoints.MaxHostBytes);

    /// <summary>For a zone that has been through <see cref="FittedZone"/>.</summary>
    public static string? Zone(string zone) =>
        TopologyCodec.Fits(zone, NodeRecord.MaxZoneBytes) ? null : $"zone must have at most {MaxDnsNameBytes} bytes";

    /// <summary>
    /// A machine's name may be longer than a stored zone. Equal names stay equal, and different ones differ.
    /// </summary>
    public static string FittedZone(string zone)
    {
        if (TopologyCodec.Fits(zone, NodeRecord.MaxZoneBytes) || !TopologyCodec.Fits(zone, MaxDnsNameBytes))
        {
            return zone;
        }

        var hash = "-" + Convert.ToHexStringLower(Blake3.Hash(Encoding.UTF8.GetBytes(zone)), 0, 8);
        Utf8.FromUtf16(zone, stackalloc byte[NodeRecord.MaxZoneBytes - hash.Length], out var fitting, out _);
        return zone[..fitting] + hash;
    }

    private static string? Bytes(string key, string text, int most) =>
        TopologyCodec.Fits(text, most) ? null : $"{key} must have at most {most} bytes";

    private static string? Ascii(string key, string text, int most)
    {
        var rule = $"{key} must be 1 to {most} visible ASCII characters";
        return text.EnumerateRunes().Where(rune => rune.Value is <= ' ' or > '~').ToList() switch
        {
            [] => text.Length > 0 && text.Length <= most ? null : $"{rule}, but has {text.Length}",
            [{ Value: ' ' }, ..] => $"{rule}, but has a space",
            [{ IsAscii: true } control, ..] => $"{rule}, but has a control character (U+{control.Value:X4})",
            [var other, ..] =>
                $"{rule}, but has {LookAlikes.Describe(other.ToString()[0]) ?? $"'{other}' (U+{other.Value:X4})"}",
        };
    }
}
