using System.Text;
using Trefoil.Primitives;

namespace Trefoil.Client;

/// <summary>Error replies that the client makes itself, shaped like a server's: a code, then words.</summary>
public static class ClientErrors
{
    /// <summary>The command was never sent.</summary>
    internal static byte[] Unreachable(HostPort node, string why) => Error($"UNREACHABLE {node}: {why}");

    /// <summary>The command was sent and its reply never came: it may or may not have run.</summary>
    internal static byte[] ConnectionLost(HostPort node, string why) => Error($"CONNECTIONLOST {node}: {why}");

    /// <summary>No node is known to serve the slot, not even after asking again.</summary>
    internal static byte[] NoOwner(int slot) => Error($"CLUSTERDOWN no node is known to serve slot {slot}");

    /// <summary>True for errors after which the command surely did not run and may run soon: a retry is safe.</summary>
    public static bool SaysNotRun(ReadOnlySpan<byte> reply) => reply is [(byte)'-', .. var error]
        && RedirectPolicy.NotRun.Contains(Encoding.Latin1.GetString(error[..Math.Max(0, error.IndexOfAny(" \r"u8))]));

    /// <summary>True if the slot, or for now the key, is another node's.</summary>
    public static bool IsRedirect(ReadOnlySpan<byte> reply) => reply.StartsWith("-MOVED "u8) || reply.StartsWith("-ASK "u8);

    /// <summary>True if nobody knows whether the command ran.</summary>
    public static bool IsLost(ReadOnlySpan<byte> reply) => reply.StartsWith("-CONNECTIONLOST "u8);

    /// <summary>An error in RESP from its code and words.</summary>
    internal static byte[] Error(string text) => Encoding.UTF8.GetBytes($"-{text.ReplaceLineEndings(" ")}\r\n");
}
