using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Where the blocks of one state of the ordered store are. Immutable.</summary>
/// <param name="Partitions">Those of each policy, in the order of time.</param>
/// <param name="Watermark">Blocks with lower <see cref="BlockKeys"/> are in partitions, and the others have no prefix.</param>
internal sealed record BlockLayout(Dictionary<uint, Partition[]> Partitions, byte[] Watermark)
{
    /// <summary>The key of the watermark. It is absent until the migration begins.</summary>
    public const byte WatermarkKey = (byte)'L';

    /// <summary>The watermark after the migration.</summary>
    public const byte AboveAll = byte.MaxValue;

    public bool IsMigrated => Watermark is [AboveAll];

    /// <summary>Finds the partitions by their keys, with one seek for each.</summary>
    public static BlockLayout Load(IOrderedReader stored)
    {
        var (watermark, found) = (new ByteWriter(), new List<Partition>());
        stored.TryGet([WatermarkKey], watermark);
        using var cursor = stored.Scan([Partition.FirstByte], []);
        for (; cursor.MoveNext(); cursor.Seek(found[^1].KeyOf([AboveAll])))
        {
            var partition = Partition.Of(cursor.Key);
            var isNext = partition is not null && partition != found.LastOrDefault() && watermark.Length > 0;
            found.Add(isNext ? partition!.Value : throw StoredBlock.Damaged(cursor.Key));
        }

        var policies = found.OrderBy(partition => partition.FirstNs).GroupBy(partition => partition.Policy);
        return new(policies.ToDictionary(policy => policy.Key, policy => policy.ToArray()), watermark.ToArray());
    }

    public Partition[] Of(uint policy) => Partitions.TryGetValue(policy, out var found) ? found : [];

    public bool IsPartitioned(ReadOnlySpan<byte> key) => IsMigrated || key.SequenceCompareTo(Watermark) < 0;

    /// <summary>Where a block belongs; null if that partition does not exist.</summary>
    public Partition? Find(uint policy, ReadOnlySpan<byte> key)
    {
        if (!IsPartitioned(key))
        {
            return Partition.None;
        }

        var (all, timeNs) = (Of(policy), BlockKeys.TimeOf(key));
        var at = Partition.FirstAt(all, timeNs);
        return at < all.Length && all[at].FirstNs <= timeNs ? all[at] : null;
    }

    public BlockLayout With(Partition added) =>
        With(added.Policy, [.. Of(added.Policy).Append(added).OrderBy(partition => partition.FirstNs)]);

    public BlockLayout Without(Partition removed) =>
        With(removed.Policy, Array.FindAll(Of(removed.Policy), partition => partition != removed));

    private BlockLayout With(uint policy, Partition[] partitions)
    {
        var changed = new Dictionary<uint, Partition[]>(Partitions) { [policy] = partitions };
        if (partitions.Length == 0)
        {
            changed.Remove(policy);
        }

        return this with { Partitions = changed };
    }
}
