using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

internal enum FenceVerdict
{
    /// <summary>The write may be acknowledged.</summary>
    Holds,

    /// <summary>An owner has a newer map than the coordinator, which must check again when it has that map.</summary>
    AwaitsMap,

    /// <summary>The write must be sent again, by the current map.</summary>
    OwnersChanged,
}

/// <summary>
/// Keeps a quorum of former owners from acknowledging a write that the current ones would never look for.
/// </summary>
/// <param name="sentBy">The map by which the write was sent.</param>
/// <param name="ranges">The ranges of that map that it writes to.</param>
internal sealed class WriteFence(Ownership sentBy, IEnumerable<RangeDescriptor> ranges)
{
    private ulong _newest;

    /// <summary>An owner has stored the write, and had this <see cref="Ownership.Version"/> afterwards.</summary>
    public void Acknowledged(ulong version) => _newest = Math.Max(_newest, version);

    public FenceVerdict Check(Ownership current)
    {
        if (_newest <= sentBy.Version)
        {
            return FenceVerdict.Holds;
        }

        if (current.Version < _newest)
        {
            return FenceVerdict.AwaitsMap;
        }

        return ranges.All(HasSameOwners) ? FenceVerdict.Holds : FenceVerdict.OwnersChanged;

        bool HasSameOwners(RangeDescriptor range) =>
            current.Overlapping(range).All(part => part.Owners.SequenceEqual(range.Owners));
    }
}
