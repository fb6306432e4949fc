using System.Net;
using System.Text;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>The line with which a node opens a relayed connection. It names the client, and gives no rights.</summary>
/// <param name="Primary">The node that the sender means to reach.</param>
/// <param name="Proof">Shows that the sender has the cluster's secret; <see cref="NoProof"/> if it has none.</param>
/// <param name="Client">The client's address.</param>
/// <param name="Dialed">The address that the client connected to.</param>
internal sealed record Preamble(NodeId Primary, string Proof, string Client, string Dialed)
{
    public const string Name = "TREFOIL.RELAY";
    public const int MaxBytes = 256;

    /// <summary>The one answer after which the sender tries again.</summary>
    public const string NotPrimary = "TRYAGAIN this node is not serving as the primary";

    private const string NoProof = "-";

    public static Preamble For(Connection client, NodeId primary)
    {
        var access = client.Context.Server.Guard.Access;
        return new(primary, access.NodePassword is null ? NoProof : access.ForwardProof, client.Address, client.LocalAddress);
    }

    /// <summary>Null if the line is malformed.</summary>
    public static Preamble? Parse(ReadOnlySpan<byte> line) =>
        Encoding.Latin1.GetString(line.TrimEnd("\r\n"u8)).Split(' ') is [_, var id, var proof, var client, var dialed]
        && NodeId.TryParse(id, out var primary)
        && IPEndPoint.TryParse(client, out var from) && IPEndPoint.TryParse(dialed, out var to)
            ? new(primary, proof, from.ToString(), to.ToString())
            : null;

    public byte[] Encode() => Encoding.ASCII.GetBytes($"{Name} {Primary} {Proof} {Client} {Dialed}\r\n");

    public bool IsForged(KeyValueServer server) =>
        Proof != NoProof && server.Guard.Access is { NodePassword: not null } access && !access.IsForwardProof(Proof);

    /// <summary>Whether the addresses count. Without a secret they do only if there is no login to throttle.</summary>
    public bool IsBelieved(KeyValueServer server) => server.Guard.Access is { NodePassword: not null } access
        ? access.IsForwardProof(Proof)
        : !server.Guard.NeedsLogin && server.Guard.Access.Users.Stored.Count == 0;
}
