using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;

namespace Trefoil.Assertions.Cluster;

/// <summary>Where the writes go that an owner has missed: to that node, as long as it owns a range.</summary>
/// <remarks>They count as no copy, so they are dropped otherwise. Its successors copy the ranges anyway.</remarks>
internal sealed class MissedClaimRoutes(Func<ClusterMap> map) : IHintRoutes
{
    public bool IsMember(NodeId node) => map().Ranges.Ranges.Any(range => range.IsOwnedBy(node));

    public bool IsUp(NodeId node) => map().Find(node) is { IsAlive: true };

    public bool IsReadable(ReadOnlyMemory<byte> hint) => RecordCodec.TryRead(hint) is not null;

    public IReadOnlyList<HintParcel> ToOwners(HintBatch batch) => [];
}
