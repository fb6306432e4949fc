using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>A primary's first record in an epoch: <c>[65534 u16][cluster 16][epoch u64]</c>. Changes no key.</summary>
internal static class EpochRecord
{
    /// <summary>Takes the place of the slot number of other records.</summary>
    private const ushort NoSlot = 65534;

    public static byte[] Of(ClusterId cluster, ulong epoch)
    {
        var writer = new ByteWriter(sizeof(ushort) + ClusterId.Size + sizeof(ulong));
        writer.UInt16(NoSlot);
        writer.Cluster(cluster);
        writer.UInt64(epoch);
        return writer.ToArray();
    }

    /// <summary>False for a record of any other kind.</summary>
    public static bool TryRead(ReadOnlySpan<byte> record, out ClusterId cluster, out ulong epoch)
    {
        var reader = new ByteReader(record);
        var slot = reader.UInt16();
        (cluster, epoch) = (reader.Cluster(), reader.UInt64());
        return slot == NoSlot && reader.Ended;
    }
}
