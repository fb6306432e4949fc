namespace Trefoil.Replication.Merkle;

/// <summary>Holds back the leaves that differ, while writes in flight keep making some of them equal.</summary>
/// <remarks>
/// Listing a leaf reads the store on both sides, while its digest is in memory. A leaf that was equal at any time of a
/// comparison needs no repair: each side then had all that the other had at the start.
/// </remarks>
internal sealed class SettlingLeaves
{
    /// <summary>The time between two looks, in which writes in flight can arrive.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(750);

    private const int MostLooks = 8;

    private List<ushort> _differing = [];
    private HashSet<ushort>? _before; // those that have differed at all earlier looks
    private int _looks;

    public void Add(IEnumerable<ushort> leaves) =>
        _differing.AddRange(leaves.Where(leaf => _before?.Contains(leaf) != false));

    /// <summary>Ends a look, and returns the leaves' parents for another one, or the leaves to be listed.</summary>
    public (int Level, List<ushort> Nodes) EndLook()
    {
        (var leaves, _differing) = (_differing, []);
        var areSettling = leaves.Count > 0 && leaves.Count < (_before?.Count ?? int.MaxValue);
        if (areSettling && ++_looks < MostLooks)
        {
            _before = [.. leaves];
            return (DigestTree.Levels - 1, [.. leaves.Select(leaf => (ushort)(leaf / DigestTree.FanOut)).Distinct()]);
        }

        (_before, _looks) = (null, 0);
        return (DigestTree.Levels, leaves);
    }
}
