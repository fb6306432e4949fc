using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.TimeSeries.Schema;

/// <summary>How complete a store's schema is. A store has a position from feature level 5.</summary>
/// <param name="Cluster">The cluster that the numbers refer to; none for a static one.</param>
/// <param name="Index">The store has all changes of the <see cref="SchemaLog"/> up to this one.</param>
/// <param name="Confirmed">It has applied all deletions up to this <see cref="HybridTime.Packed"/> time.</param>
/// <param name="Horizon">Every member has confirmed the deletions up to this time, so they are forgotten.</param>
internal sealed record SchemaPosition(ClusterId Cluster, ulong Index, ulong Confirmed, ulong Horizon)
{
    /// <summary>When the store was new to its static cluster, so that no earlier deletion concerns it; else 0.</summary>
    public ulong Joined { get; init; }

    public DeletionProgress Progress => new(Math.Max(Confirmed, Joined), Horizon);

    public static SchemaPosition Read(ref ByteReader reader) =>
        new(reader.Cluster(), reader.Varint(), reader.UInt64(), reader.UInt64()) { Joined = reader.UInt64() };

    /// <summary>Whether the store may still hold data whose deletion its cluster has forgotten.</summary>
    public bool IsOutdatedIn(Topology topology) => Cluster == topology.ClusterId && Confirmed < topology.Schema.Horizon;

    public void Write(ByteWriter writer)
    {
        writer.Cluster(Cluster);
        writer.Varint(Index);
        writer.UInt64(Confirmed);
        writer.UInt64(Horizon);
        writer.UInt64(Joined);
    }
}
