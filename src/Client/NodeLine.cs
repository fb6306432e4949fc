using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Client;

/// <summary>One line of CLUSTER NODES: a node's view of another node or of itself.</summary>
/// <param name="Id">40 hex digits.</param>
/// <param name="Address">The address for clients.</param>
/// <param name="Flags">myself, master or slave, fail?, fail, handshake, noaddr.</param>
/// <param name="PrimaryId">The id of its primary; "" for a primary.</param>
/// <param name="Ranges">The slots it owns, ascending.</param>
/// <param name="Marks">Unfinished single-slot migrations, verbatim: <c>[7->-id]</c>, <c>[7-&lt;-id]</c>.</param>
internal sealed record NodeLine(
    string Id, HostPort Address, IReadOnlyList<string> Flags, string PrimaryId, IReadOnlyList<SlotRange> Ranges, IReadOnlyList<string> Marks)
{
    public bool IsMyself => Flags.Contains("myself");

    public bool IsPrimary => !Flags.Contains("slave");

    /// <summary>The cluster has declared the node failed.</summary>
    public bool IsDead => Flags.Contains("fail");

    /// <summary>The node is suspected because a peer got no reply from it.</summary>
    public bool IsSuspect => Flags.Contains("fail?");
}
