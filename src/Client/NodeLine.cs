using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Client;

/// <summary>One line of CLUSTER NODES: what one node says about another, or about itself.</summary>
/// <param name="Id">40 hex digits.</param>
/// <param name="Address">Where clients reach it.</param>
/// <param name="Flags">myself, master or slave, fail?, fail, handshake, noaddr.</param>
/// <param name="PrimaryId">Whose replica it is; "" for a primary.</param>
/// <param name="Ranges">The slots it owns, ascending.</param>
/// <param name="Marks">Half-done moves of single slots, as they are written: <c>[7->-id]</c>, <c>[7-&lt;-id]</c>.</param>
internal sealed record NodeLine(
    string Id, HostPort Address, IReadOnlyList<string> Flags, string PrimaryId, IReadOnlyList<SlotRange> Ranges, IReadOnlyList<string> Marks)
{
    public bool IsMyself => Flags.Contains("myself");

    public bool IsPrimary => !Flags.Contains("slave");

    /// <summary>The cluster gave it up.</summary>
    public bool IsDead => Flags.Contains("fail");

    /// <summary>Somebody did not hear from it.</summary>
    public bool IsSuspect => Flags.Contains("fail?");
}
