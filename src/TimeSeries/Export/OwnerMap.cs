using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>The owners of a shard. Any <paramref name="Needed"/> of them together have all acknowledged writes.</summary>
internal sealed record ShardOwners(IReadOnlyList<NodeId> Nodes, int Needed)
{
    /// <summary>For writes at the cluster's default consistency or above.</summary>
    public static ShardOwners Of(ShardRouter router, Shard shard)
    {
        var owners = shard.Owners.Count;
        var copies = Math.Max(router.MinCopies, router.Mode == ReplicationMode.Asynchronous ? 1 : (owners / 2) + 1);
        return new(shard.Owners, Math.Max(1, owners - copies + 1));
    }
}

/// <summary>Who has which points, as one node sees it. The topology of a static cluster does not say.</summary>
/// <param name="Version">Of the node's topology.</param>
/// <param name="Placement">Null for a node without shards, which counts as the owner of one.</param>
/// <param name="Shards">By number.</param>
internal sealed record OwnerMap(ulong Version, ShardPlacement? Placement, IReadOnlyList<ShardOwners> Shards)
{
    public static OwnerMap Read(ref ByteReader reader)
    {
        var (version, placement) = (reader.Varint(), PlacementCodec.Read(ref reader));
        var shards = new ShardOwners[placement?.ShardCount ?? 1];
        for (var shard = 0; shard < shards.Length; shard++)
        {
            var nodes = new NodeId[reader.Count(reader.Remaining / NodeId.Size)];
            for (var i = 0; i < nodes.Length; i++)
            {
                nodes[i] = reader.Node();
            }

            shards[shard] = new(nodes, Math.Max(1, reader.Count(int.MaxValue)));
        }

        return new(version, placement, shards);
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint(Version);
        PlacementCodec.Write(writer, Placement);
        foreach (var shard in Shards)
        {
            writer.Varint((ulong)shard.Nodes.Count);
            foreach (var node in shard.Nodes)
            {
                writer.Node(node);
            }

            writer.Varint((ulong)shard.Needed);
        }
    }
}
