using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Reads a reply to CLUSTER NODES, which has addresses under every endpoint type.</summary>
internal static class NodeList
{
    // id, address, flags, primary, ping, pong, epoch, link, then slots
    private const int FieldsBeforeSlots = 8;

    /// <summary>Skips malformed lines. An empty host means the host of <paramref name="asked"/>.</summary>
    public static IReadOnlyList<NodeLine> Read(string text, HostPort asked) =>
        [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(line => ReadLine(line, asked)).OfType<NodeLine>()];

    /// <summary>The nodes that a client can fall back to: all but the queried node and failed ones.</summary>
    public static List<HostPort> Others(RespReply reply, HostPort asked) =>
    [
        .. from line in Read(reply.IsError ? "" : reply.Text ?? "", asked)
           where !line.Flags.Any(flag => flag is "myself" or "fail" or "fail?" or "handshake" or "noaddr")
           select line.Address,
    ];

    /// <summary>Resolves the host of a redirect that has none; null if the list does not contain it.</summary>
    public static string? HostOf(string nodes, Redirect redirect)
    {
        var lines = Read(nodes, new HostPort("", 0));
        var marks = redirect.Ask ? lines.SelectMany(line => line.Marks).ToHashSet() : [];
        var target = lines.FirstOrDefault(line => marks.Contains($"[{redirect.Slot}->-{line.Id}]"))
            ?? lines.FirstOrDefault(line => line.Ranges.Contains(redirect.Slot));
        return target?.Address.Port == redirect.Target.Port ? target.Address.Host : null;
    }

    private static NodeLine? ReadLine(string line, HostPort asked)
    {
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields.Length < FieldsBeforeSlots || ReadAddress(fields[1], asked) is not { } address)
        {
            return null;
        }

        var slots = fields[FieldsBeforeSlots..];
        return new NodeLine(
            fields[0], address, fields[2].Split(','), fields[3] == "-" ? "" : fields[3],
            SlotRanges.Normal(slots.Select(SlotRanges.ReadOne).OfType<SlotRange>()),
            [.. slots.Where(word => word.StartsWith('['))]);
    }

    /// <summary><c>host:port@bus,hostname</c>, an IPv6 host without brackets.</summary>
    private static HostPort? ReadAddress(string text, HostPort asked)
    {
        var plain = text.Split('@', ',')[0];
        var colon = plain.LastIndexOf(':');
        return colon >= 0
            && ushort.TryParse(plain.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? new HostPort(colon == 0 ? asked.Host : plain[..colon], port)
            : null;
    }
}
