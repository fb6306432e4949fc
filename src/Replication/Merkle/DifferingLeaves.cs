namespace Trefoil.Replication.Merkle;

/// <summary>A node of the tree whose sums differ, and the peer's sum minus this side's.</summary>
internal readonly record struct NodeDifference(ushort Node, ulong Difference);

/// <summary>The leaves that have differed at every look that a comparison has taken at the trees.</summary>
/// <remarks>
/// Listing a leaf reads the store, while its digest is in memory. A leaf that was equal at any time of a comparison
/// needs no repair: each side then had all that the other had at the start.
/// </remarks>
internal sealed class DifferingLeaves
{
    /// <summary>The time between two looks, in which writes in flight can arrive.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(750);

    private const int MostPauses = 7;

    private List<NodeDifference>? _found; // by the current look; null until it has reached leaves
    private HashSet<ushort>? _before;
    private int _pauses;

    /// <summary>Takes leaves that differ in the current look, and returns those that have differed before too.</summary>
    public List<NodeDifference> Add(IEnumerable<NodeDifference> leaves)
    {
        List<NodeDifference> remaining = [.. leaves.Where(each => _before?.Contains(each.Node) != false)];
        (_found ??= []).AddRange(remaining);
        return remaining;
    }

    /// <summary>Ends a look. Returns its leaves, and whether a pause is likely to make more of them equal.</summary>
    public (List<NodeDifference> Leaves, bool AreSettling) EndLook()
    {
        if (_found is not { } leaves)
        {
            return ([], false);
        }

        var areFewer = leaves.Count > 0 && leaves.Count < (_before?.Count ?? int.MaxValue);
        _before = [.. leaves.Select(each => each.Node)];
        _found = null;
        return (leaves, areFewer && _pauses++ < MostPauses);
    }
}
