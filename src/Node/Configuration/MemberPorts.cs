using System.Globalization;
using Trefoil.Sharding;

namespace Trefoil.Node.Configuration;

/// <summary>The RESP ports of the key members that a node hosts beside its own.</summary>
internal static class MemberPorts
{
    /// <summary>Null if the text is not a list of distinct ports.</summary>
    public static List<int>? Parse(string text)
    {
        var ports = ConfigKey.SplitList(text).Select(word =>
            int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0).ToList();
        return ports.TrueForAll(IsPort) && ports.Distinct().Count() == ports.Count ? ports : null;
    }

    public static string? Problem(string text) => Parse(text) is null
        ? $"member_ports must be different ports from 1 to 65535, such as 16379,26379, not '{text}'"
        : null;

    /// <summary>The port to bind and the one to announce; null if there is none for this ordinal.</summary>
    /// <remarks>Behind NAT, it is announced at the same distance from the bound port as <c>resp_port</c> is.</remarks>
    public static (int Bound, int Announced)? Of(NodeConfig config, int ordinal)
    {
        var bound = config.MemberPorts.Count == 0
            ? KeyMembers.DefaultPort(config.RespPort, ordinal)
            : config.MemberPorts.ElementAtOrDefault(ordinal - 1);
        var announced = bound + Announcement.Of(config).RespPort - config.RespPort;
        return IsPort(bound) && IsPort(announced) ? (bound, announced) : null;
    }

    private static bool IsPort(int port) => port is >= 1 and <= ushort.MaxValue;
}
