using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli;

/// <summary>The other nodes that a client may turn to.</summary>
internal static class KnownNodes
{
    /// <summary>The RESP addresses in a reply to CLUSTER NODES, without the asked node and failed ones.</summary>
    public static List<HostPort> Of(RespReply reply, HostPort asked)
    {
        var nodes = new List<HostPort>();
        foreach (var line in (reply.IsError ? "" : reply.Text ?? "").Split('\n'))
        {
            if (line.Split(' ') is [_, var addresses, var flags, ..]
                && !flags.Split(',').Any(flag => flag is "myself" or "fail" or "fail?" or "handshake" or "noaddr")
                && addresses.Split('@')[0] is var address && address.LastIndexOf(':') is var colon and >= 0
                && ushort.TryParse(address[(colon + 1)..], CultureInfo.InvariantCulture, out var port))
            {
                nodes.Add(new(colon == 0 ? asked.Host : address[..colon], port));
            }
        }

        return nodes;
    }
}
