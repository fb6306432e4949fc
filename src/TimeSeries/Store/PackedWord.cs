using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Any 64-bit word as a tag and up to eight bytes. Used in memory only.</summary>
/// <remarks>
/// The tag has the number of bytes (4 bits), a decimal factor (3 bits) and whether the word is a float that counts
/// millionths (1 bit). The bytes are a zigzag integer. Reads and writes touch eight bytes, whatever the length.
/// </remarks>
internal static class PackedWord
{
    private const int LengthMask = 0x0F;
    private const int FactorShift = 4;
    private const int IsFloat = 0x80;
    private const double Million = 1e6;
    private const double MaxExact = 1L << 53;

    private static ReadOnlySpan<long> Factors =>
        [1, 10, 1000, 10_000, 1_000_000, 10_000_000, 1_000_000_000, 10_000_000_000];

    /// <summary>Writes a word's bytes, and returns its tag.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte Write(Span<byte> to, long word)
    {
        var tag = 0;
        var value = BitConverter.Int64BitsToDouble(word);

        // Most integers and times read as subnormal floats, which processors multiply slowly.
        var isInRange = Math.Abs(value) is >= 1 / Million and < MaxExact / Million;
        if (isInRange && DecimalFloats.Nearest(value * Million) is var scaled
            && BitConverter.DoubleToInt64Bits(scaled / Million) == word)
        {
            (word, tag) = (scaled, IsFloat);
        }

        for (var thousands = 0; thousands < 3 && word % 1000 == 0; thousands++)
        {
            (word, tag) = (word / 1000, tag + (2 << FactorShift));
        }

        if (word % 10 == 0)
        {
            (word, tag) = (word / 10, tag + (1 << FactorShift));
        }

        var zigzag = (ulong)((word << 1) ^ (word >> 63));
        BinaryPrimitives.WriteUInt64LittleEndian(to, zigzag);
        return (byte)(tag + ((71 - BitOperations.LeadingZeroCount(zigzag)) >> 3));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Read(ReadOnlySpan<byte> bytes, byte tag)
    {
        // Two shifts, since one by 64 would be none.
        var half = 4 * Length(tag);
        var zigzag = BinaryPrimitives.ReadUInt64LittleEndian(bytes) & ~(ulong.MaxValue << half << half);
        var word = ((long)(zigzag >> 1) ^ -(long)(zigzag & 1)) * Factors[(tag >> FactorShift) & 7];
        return tag < IsFloat ? word : BitConverter.DoubleToInt64Bits(word / Million);
    }

    public static int Length(byte tag) => tag & LengthMask;

    /// <summary>The bytes of the words of the first tags.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Length(ReadOnlySpan<byte> tags, int count)
    {
        const ulong Ones = 0x0101010101010101;
        var sum = 0;
        for (var at = 0; at < count; at += sizeof(ulong))
        {
            var lengths = BinaryPrimitives.ReadUInt64LittleEndian(tags[at..]) & (LengthMask * Ones);
            sum += (int)(((lengths << (8 * Math.Max(0, at + sizeof(ulong) - count))) * Ones) >> 56);
        }

        return sum;
    }
}
