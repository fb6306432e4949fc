using System.Buffers.Binary;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Replication;

/// <summary>Prefetches into the CPU cache what the next shipped records will touch.</summary>
/// <remarks>Applying a record misses the cache three times in a row: table, bucket, entry. With one pass per step over
/// many records, the misses of a pass overlap.</remarks>
internal static class RecordPrefetch
{
    private const int MostRecords = 32;

    /// <summary>Hashing a longer key once more costs more than a miss.</summary>
    private const int LongestKey = 256;

    /// <summary>Prefetches for the first key of each of the first framed records, and returns their bytes.</summary>
    /// <remarks>The bytes may be malformed, and may end inside a record.</remarks>
    public static int Run(Keyspace keys, ReadOnlySpan<byte> framed)
    {
        Span<(int Slot, uint Hash)> found = stackalloc (int, uint)[MostRecords];
        var count = 0;
        var rest = framed;
        for (var i = 0; i < MostRecords && BinaryPrimitives.TryReadUInt32LittleEndian(rest, out var length)
            && length <= rest.Length - sizeof(uint); i++)
        {
            var effect = new EffectReader(rest.Slice(sizeof(uint), (int)length));
            rest = rest[(sizeof(uint) + (int)length)..];
            if (effect.Next() && effect.Key.Length <= LongestKey)
            {
                keys.PrefetchTable(effect.Slot);
                found[count++] = (effect.Slot, KeyHash.Of(effect.Key));
            }
        }

        foreach (var (slot, hash) in found[..count])
        {
            keys.ExistingTable(slot)?.PrefetchBucket(hash);
        }

        foreach (var (slot, hash) in found[..count])
        {
            keys.ExistingTable(slot)?.PrefetchEntry(hash);
        }

        return framed.Length - rest.Length;
    }
}
