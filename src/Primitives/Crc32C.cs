using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Trefoil.Primitives;

/// <summary>CRC32C (Castagnoli), the checksum of everything on disk and between nodes; one instruction per eight bytes where there is one.</summary>
internal static class Crc32C
{
    /// <summary>From this length on, three parts are worth the cost of joining their checksums.</summary>
    private const int InterleavedBytes = 32 << 10;

    /// <summary>The checksum of <paramref name="bytes"/>; "123456789" gives 0xE3069283 without a salt.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes, uint salt = 0)
    {
        if (bytes.Length >= InterleavedBytes)
        {
            var third = bytes.Length / (3 * sizeof(ulong)) * sizeof(ulong);
            return Of(bytes[(3 * third)..], OfThirds(bytes, third, salt));
        }

        var crc = ~salt;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
        {
            crc = Add(crc, word);
        }

        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
        {
            crc = BitOperations.Crc32C(crc, rest);
        }

        return ~crc;
    }

    /// <summary>The checksum of two byte sequences in a row, from their own checksums.</summary>
    internal static uint Concatenate(uint first, uint second, long secondLength)
    {
        // Each further byte multiplies a checksum by x^8. The highest bit stands for x^0.
        for (var factor = 1u << (31 - 8); secondLength > 0; secondLength >>= 1, factor = Multiply(factor, factor))
        {
            first = (secondLength & 1) != 0 ? Multiply(first, factor) : first;
        }

        return first ^ second;
    }

    /// <summary>The instruction takes three cycles, and the processor can begin one in each.</summary>
    private static uint OfThirds(ReadOnlySpan<byte> bytes, int third, uint salt)
    {
        var first = MemoryMarshal.Cast<byte, ulong>(bytes[..third]);
        var second = MemoryMarshal.Cast<byte, ulong>(bytes.Slice(third, third));
        var last = MemoryMarshal.Cast<byte, ulong>(bytes.Slice(2 * third, third));
        var (ofFirst, ofSecond, ofLast) = (~salt, ~0u, ~0u);
        for (var i = 0; i < first.Length; i++)
        {
            (ofFirst, ofSecond, ofLast) = (Add(ofFirst, first[i]), Add(ofSecond, second[i]), Add(ofLast, last[i]));
        }

        return Concatenate(Concatenate(~ofFirst, ~ofSecond, third), ~ofLast, third);
    }

    private static uint Add(uint crc, ulong word) =>
        BitOperations.Crc32C(crc, BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word));

    private static uint Multiply(uint left, uint right)
    {
        const uint polynomial = 0x82F63B78;
        var product = 0u;
        for (; left != 0; left <<= 1)
        {
            product ^= (left >> 31) * right;
            right = (right >> 1) ^ ((right & 1) * polynomial);
        }

        return product;
    }
}
