using System.Globalization;
using System.Net;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.KeyValue.Relay;

/// <summary>The first line of a relayed connection. It identifies the client and grants no permissions.</summary>
/// <param name="Receiver">The intended receiving node.</param>
/// <param name="Proof">Proves that the sender has the cluster's secret; <see cref="NoProof"/> if it has none.</param>
/// <param name="Client">The client's address.</param>
/// <param name="Dialed">The address that the client connected to.</param>
/// <param name="IsDetour">Whether a receiver that is not the primary should forward the connection.</param>
/// <param name="Keep">Asks for checkpoints; null if the connection ends with this primary.</param>
internal sealed record Preamble(
    NodeId Receiver, string Proof, string Client, string Dialed, bool IsDetour, KeepRequest? Keep = null)
{
    public const string Name = "TREFOIL.RELAY";
    public const int MaxBytes = 512;

    /// <summary>The only reply after which the sender retries.</summary>
    public const string NotPrimary = "TRYAGAIN this node is not serving as the primary";

    /// <summary>The receiver is the primary that closed this client's last link, so the client is closed too.</summary>
    public const string Closed = "CLOSED the primary has closed this connection";

    public const string NoProof = "-";
    private const string Detour = "DETOUR";
    private const string KeepWord = "KEEP";

    public static Preamble For(AccessControl access, Hop hop, string client, string dialed) => new(
        hop.Node.Id, access.NodePassword is null ? NoProof : access.ForwardProof, client, dialed, hop.IsDetour);

    /// <summary>Null if the line is malformed.</summary>
    public static Preamble? Parse(ReadOnlySpan<byte> line)
    {
        var words = Encoding.Latin1.GetString(line.TrimEnd("\r\n"u8)).Split(' ');
        var keepAt = Array.LastIndexOf(words, KeepWord);
        var keep = keepAt < 0 ? null : KeepRequest.Parse(words.AsSpan(keepAt + 1));
        return (keep is null ? words : words[..keepAt])
                is [_, var id, var proof, var client, var dialed, .. ([] or [Detour]) and var rest]
            && NodeId.TryParse(id, out var receiver)
            && IPEndPoint.TryParse(client, out var from) && IPEndPoint.TryParse(dialed, out var to)
                ? new(receiver, proof, from.ToString(), to.ToString(), IsDetour: rest is [Detour], keep)
                : null;
    }

    public byte[] Encode() => Encoding.ASCII.GetBytes(
        $"{Name} {Receiver} {Proof} {Client} {Dialed}{(IsDetour ? $" {Detour}" : "")}"
        + $"{(Keep is null ? "" : $" {KeepWord} {Keep.Text}")}\r\n");

    public bool IsForged(Guard guard) =>
        Proof != NoProof && guard.Access is { NodePassword: not null } access && !access.IsForwardProof(Proof);

    /// <summary>Whether the addresses are trusted. Without a secret, only if there is no login to throttle.</summary>
    public bool IsBelieved(Guard guard) => guard.Access is { NodePassword: not null } access
        ? access.IsForwardProof(Proof)
        : !guard.NeedsLogin && guard.Access.Users.Stored.Count == 0;
}

/// <summary>A primary's reply to a preamble that asks for checkpoints.</summary>
/// <param name="Epoch">The primary's epoch; 0 if it was not asked for checkpoints, and so did not say.</param>
/// <param name="Lsn">The link's records get receipts, and have a higher LSN; 0 if they get none.</param>
internal readonly record struct Acceptance(ulong Epoch, ulong Lsn)
{
    public string Text => Lsn == 0
        ? string.Create(CultureInfo.InvariantCulture, $"OK {Epoch}")
        : string.Create(CultureInfo.InvariantCulture, $"OK {Epoch} {Lsn}");

    public static Acceptance Parse(string text)
    {
        var words = text.Split(' ');
        return new(NumberAt(1), NumberAt(2));

        ulong NumberAt(int index) =>
            ulong.TryParse(words.ElementAtOrDefault(index), CultureInfo.InvariantCulture, out var number) ? number : 0;
    }
}
