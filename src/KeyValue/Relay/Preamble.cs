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
internal sealed record Preamble(NodeId Receiver, string Proof, string Client, string Dialed, bool IsDetour)
{
    public const string Name = "TREFOIL.RELAY";
    public const int MaxBytes = 256;

    /// <summary>The only reply after which the sender retries.</summary>
    public const string NotPrimary = "TRYAGAIN this node is not serving as the primary";

    private const string NoProof = "-";
    private const string Detour = "DETOUR";

    public static Preamble For(AccessControl access, Hop hop, string client, string dialed) => new(
        hop.Node.Id, access.NodePassword is null ? NoProof : access.ForwardProof, client, dialed, hop.IsDetour);

    /// <summary>Null if the line is malformed.</summary>
    public static Preamble? Parse(ReadOnlySpan<byte> line) =>
        Encoding.Latin1.GetString(line.TrimEnd("\r\n"u8)).Split(' ')
            is [_, var id, var proof, var client, var dialed, .. ([] or [Detour]) and var rest]
        && NodeId.TryParse(id, out var receiver)
        && IPEndPoint.TryParse(client, out var from) && IPEndPoint.TryParse(dialed, out var to)
            ? new(receiver, proof, from.ToString(), to.ToString(), IsDetour: rest is [Detour])
            : null;

    public byte[] Encode() =>
        Encoding.ASCII.GetBytes($"{Name} {Receiver} {Proof} {Client} {Dialed}{(IsDetour ? $" {Detour}" : "")}\r\n");

    public bool IsForged(Guard guard) =>
        Proof != NoProof && guard.Access is { NodePassword: not null } access && !access.IsForwardProof(Proof);

    /// <summary>Whether the addresses are trusted. Without a secret, only if there is no login to throttle.</summary>
    public bool IsBelieved(Guard guard) => guard.Access is { NodePassword: not null } access
        ? access.IsForwardProof(Proof)
        : !guard.NeedsLogin && guard.Access.Users.Stored.Count == 0;
}
