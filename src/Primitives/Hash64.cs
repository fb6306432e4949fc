using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Trefoil.Primitives;

/// <summary>A fixed 64-bit hash of bytes: the same on every node, in every version, for ever.</summary>
/// <remarks>
/// Per 16 bytes one multiplication of 64 by 64 bits whose halves are XORed, as in wyhash, with constants of our own: the fractions of the square
/// roots of 2, 3 and 5. The last block is padded with zeros, and the length goes in at the end. It is no secret, so whoever may write can build
/// collisions: what is stored under a hash compares the bytes as well.
/// </remarks>
internal static class Hash64
{
    private const ulong Root2 = 0x6A09E667F3BCC909;
    private const ulong Root3 = 0xBB67AE8584CAA73B;
    private const ulong Root5 = 0x3C6EF372FE94F82B;

    /// <summary>The hash of <paramref name="bytes"/>.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        var hash = Root5;
        var rest = bytes;
        for (; rest.Length >= 16; rest = rest[16..])
        {
            hash = Fold(BinaryPrimitives.ReadUInt64LittleEndian(rest) ^ Root2, BinaryPrimitives.ReadUInt64LittleEndian(rest[8..]) ^ hash);
        }

        if (!rest.IsEmpty)
        {
            hash = rest.Length > 8
                ? Fold(BinaryPrimitives.ReadUInt64LittleEndian(rest) ^ Root2, Last(bytes, rest.Length - 8) ^ hash)
                : Fold(Last(bytes, rest.Length) ^ Root2, hash);
        }

        return Fold(hash ^ Root3, (ulong)bytes.Length ^ Root2);
    }

    /// <summary>The hash of the 32 bytes of four little-endian words.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static ulong Of(ulong first, ulong second, ulong third, ulong fourth)
    {
        var hash = Fold(third ^ Root2, fourth ^ Fold(first ^ Root2, second ^ Root5));
        return Fold(hash ^ Root3, (4 * sizeof(ulong)) ^ Root2);
    }

    /// <summary>The last one to eight bytes, padded with zeros. Reading them from a copy would stall the CPU.</summary>
    private static ulong Last(ReadOnlySpan<byte> bytes, int count)
    {
        if (bytes.Length >= 8)
        {
            return BinaryPrimitives.ReadUInt64LittleEndian(bytes[^8..]) >> (64 - (8 * count));
        }

        var word = 0ul;
        for (var i = count - 1; i >= 0; i--)
        {
            word = (word << 8) | bytes[i];
        }

        return word;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Fold(ulong left, ulong right) => Math.BigMul(left, right, out var low) ^ low;
}
