using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Repair;

/// <summary>Which owners have confirmed the data that this node holds of ranges that it does not own.</summary>
/// <remarks>A confirmation holds for one digest of that data, and until the range changes.</remarks>
internal sealed class Handoffs<TDigest>
    where TDigest : IEquatable<TDigest>
{
    private readonly Dictionary<ulong, (RangeDescriptor Range, TDigest Digest, SortedSet<NodeId> Owners)> _given = [];

    public void Confirmed(RangeDescriptor range, TDigest digest, NodeId owner)
    {
        if (!IsWithAnOwner(range, digest))
        {
            _given[range.Id] = (range, digest, []);
        }

        _given[range.Id].Owners.Add(owner);
    }

    public bool IsWithAnOwner(RangeDescriptor range, TDigest digest) =>
        _given.TryGetValue(range.Id, out var given) && given.Range.Equals(range) && given.Digest.Equals(digest);

    public bool IsWith(NodeId owner, RangeDescriptor range, TDigest digest) =>
        IsWithAnOwner(range, digest) && _given[range.Id].Owners.Contains(owner);

    /// <summary>Only then may this node drop the data.</summary>
    public bool IsWithAllOwners(RangeDescriptor range, TDigest digest) =>
        IsWithAnOwner(range, digest) && range.ServingNodes.All(_given[range.Id].Owners.Contains);
}
