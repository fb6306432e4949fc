using System.Buffers.Binary;
using System.Numerics;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The groups of one retention policy whose first row is in one period of time. They have a common key prefix.</summary>
/// <remarks>
/// The prefix is big-endian: a slot u16, the policy u32, the start in units of 2^44 ns as i24, and the bits as u8.
/// RocksDB keeps each slot in tables of its own. Slots follow the catalog's keys, and descend with the period's end. So
/// the keys of a flush, which are the catalog and the newest points, overlap no table of older points.
/// </remarks>
/// <param name="Policy">The policy's number.</param>
/// <param name="FirstNs">The start of the period, which is a multiple of its length.</param>
/// <param name="Bits">The period is 2^this ns long.</param>
internal readonly record struct Partition(uint Policy, long FirstNs, int Bits)
{
    public const int SlotSize = sizeof(ushort);
    public const int PrefixSize = SlotSize + (2 * sizeof(uint));

    /// <summary>Room for a prefix, a key of <see cref="BlockKeys"/>, and one more byte.</summary>
    public const int KeyRoom = PrefixSize + BlockKeys.Size + 1;

    /// <summary>The keys of partitions, and no others, begin with this byte or a higher one.</summary>
    public const byte FirstByte = 0x80;

    /// <summary>About 5 hours and 52 days.</summary>
    private const int ShortestBits = 44, LongestBits = 52;

    private const int LeastPerRetention = 16;

    /// <summary>They repeat after 18 years, which only makes partitions share a table.</summary>
    private const int Slots = 0x7F00;

    /// <summary>Stands for the blocks without a prefix, as stores below feature level 5 have them.</summary>
    public static Partition None => default;

    public bool IsNone => Bits == 0;

    public long LastNs => FirstNs + (1L << Bits) - 1;

    /// <summary>The longest period around a time that suits a retention (0 for ever), and overlaps no other.</summary>
    public static Partition Around(uint policy, long timeNs, long retentionNs, Partition[] others)
    {
        var wanted = retentionNs == 0 ? LongestBits : BitOperations.Log2((ulong)retentionNs / LeastPerRetention);
        for (var bits = Math.Clamp(wanted, ShortestBits, LongestBits); ; bits--)
        {
            var next = new Partition(policy, timeNs >> bits << bits, bits);
            if (!Array.Exists(others, other => other.FirstNs <= next.LastNs && other.LastNs >= next.FirstNs))
            {
                return next;
            }
        }
    }

    /// <summary>Null if the key has no valid prefix.</summary>
    public static Partition? Of(ReadOnlySpan<byte> key)
    {
        if (key.Length < PrefixSize)
        {
            return null;
        }

        var period = BinaryPrimitives.ReadInt32BigEndian(key[(SlotSize + sizeof(uint))..]);
        var (firstNs, bits) = ((long)(period >> 8) << ShortestBits, period & 0xFF);
        var found = new Partition(BinaryPrimitives.ReadUInt32BigEndian(key[SlotSize..]), firstNs >> bits << bits, bits);
        return bits is >= ShortestBits and <= LongestBits && key.StartsWith(found.KeyOf([])) ? found : null;
    }

    /// <summary>The index of the first of some sorted partitions that does not end before a time.</summary>
    public static int FirstAt(Partition[] sorted, long timeNs)
    {
        var (low, high) = (0, sorted.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = sorted[middle].LastNs < timeNs ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Writes the prefix and a key into <paramref name="room"/>, and returns that part of it.</summary>
    public Span<byte> KeyOf(scoped ReadOnlySpan<byte> key, Span<byte> room)
    {
        var prefix = IsNone ? 0 : PrefixSize;
        if (!IsNone)
        {
            var slot = ((~(LastNs >> ShortestBits) % Slots) + Slots) % Slots;
            BinaryPrimitives.WriteUInt16BigEndian(room, (ushort)((FirstByte << 8) + slot));
            BinaryPrimitives.WriteUInt32BigEndian(room[SlotSize..], Policy);
            var period = ((int)(FirstNs >> ShortestBits) << 8) | Bits;
            BinaryPrimitives.WriteInt32BigEndian(room[(SlotSize + sizeof(uint))..], period);
        }

        key.CopyTo(room[prefix..]);
        return room[..(prefix + key.Length)];
    }

    public byte[] KeyOf(ReadOnlySpan<byte> key) => KeyOf(key, stackalloc byte[KeyRoom]).ToArray();

    /// <summary>Its first key, and one above its last.</summary>
    public (byte[] From, byte[] To) Keys() => (KeyOf([BlockKeys.Table]), KeyOf([BlockKeys.VersionTable + 1]));
}
