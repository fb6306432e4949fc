using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;

namespace Trefoil.Assertions.Cluster;

/// <summary>Where hints of claims go. <see cref="KeptRecords.Takers"/> says why every node gets orphaned ones.</summary>
internal sealed class ClaimHintRoutes(Func<ClusterMap> map) : IHintRoutes
{
    public bool IsMember(NodeId node) => map().Find(node) is not null;

    public bool IsUp(NodeId node) => map().Find(node) is { IsAlive: true };

    public bool IsReadable(ReadOnlyMemory<byte> hint) => RecordCodec.TryRead(hint) is not null;

    public IReadOnlyList<HintParcel> ToOwners(HintBatch batch)
    {
        var now = map();
        var takers = KeptRecords.Takers(now, batch.Target).Select(peer => peer.Id).Append(now.Self);
        return [.. takers.Select(node => new HintParcel(node, batch.Hints))];
    }
}
