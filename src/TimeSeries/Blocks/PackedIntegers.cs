using System.Numerics;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>64-bit integers in few bits: as they are, as differences, or as differences of differences, whichever is shortest.</summary>
/// <remarks>
/// A byte says which. Then the first value (for differences), the first difference too (for differences of differences), as zigzag varints. The rest in
/// groups of 128: the lowest as a zigzag varint, the bits per number as a byte, and what each is above the lowest, packed. One outlier costs its group
/// bits, not the block; even times and constant values cost two bytes per group. All arithmetic is modulo 2^64, so unsigned numbers fit as well.
/// </remarks>
internal static class PackedIntegers
{
    private const int GroupSize = 128;
    private const int MaxOrder = 2;

    /// <summary>Writes the values; their number is the caller's to keep. <paramref name="values"/> is used as working memory.</summary>
    public static void Write(ByteWriter writer, Span<long> values)
    {
        var order = ShortestOrder(values);
        writer.Byte((byte)order);
        for (var i = 0; i < order; i++)
        {
            var first = values[0];
            Differentiate(values);
            writer.Varint(ZigZag(first));
            values = values[1..];
        }

        for (; !values.IsEmpty; values = values[Math.Min(GroupSize, values.Length)..])
        {
            var group = values[..Math.Min(GroupSize, values.Length)];
            var (low, width) = RangeOf(group);
            writer.Varint(ZigZag(low));
            writer.Byte((byte)width);
            BitPacking.Pack(writer, group, low, width);
        }
    }

    /// <summary>Reads as many values as <paramref name="values"/> has room for. On bytes that are none the reader fails.</summary>
    public static void Read(ref ByteReader reader, Span<long> values)
    {
        var order = reader.Byte();
        if (order > MaxOrder || order > values.Length)
        {
            reader.Fail();
            return;
        }

        for (var i = 0; i < order; i++)
        {
            values[i] = UnZigZag(reader.Varint());
        }

        for (var rest = values[order..]; !rest.IsEmpty && !reader.Failed; rest = rest[Math.Min(GroupSize, rest.Length)..])
        {
            var group = rest[..Math.Min(GroupSize, rest.Length)];
            var low = UnZigZag(reader.Varint());
            var width = reader.Byte();
            var behind = reader.Rest;
            reader.Raw(BitPacking.BytesOf(group.Length, width));
            if (reader.Failed || !BitPacking.IsWidth(width))
            {
                reader.Fail();
                return;
            }

            BitPacking.Unpack(behind, low, width, group);
        }

        if (order == 1)
        {
            Sum(values);
        }
        else if (order == 2)
        {
            SumTwice(values);
        }
    }

    private static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    private static long UnZigZag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    /// <summary>Each value but the first becomes its difference to the one before.</summary>
    private static void Differentiate(Span<long> values)
    {
        for (var i = values.Length - 1; i > 0; i--)
        {
            values[i] -= values[i - 1];
        }
    }

    private static void Sum(Span<long> differences)
    {
        var value = 0L;
        foreach (ref var place in differences)
        {
            value += place;
            place = value;
        }
    }

    /// <summary>The second place holds a difference, those behind it differences of differences.</summary>
    private static void SumTwice(Span<long> values)
    {
        var (value, difference) = (values[0], 0L);
        foreach (ref var place in values[1..])
        {
            difference += place;
            value += difference;
            place = value;
        }
    }

    private static (long Low, int Width) RangeOf(ReadOnlySpan<long> group)
    {
        var (low, high) = (group[0], group[0]);
        foreach (var value in group)
        {
            low = Math.Min(low, value);
            high = Math.Max(high, value);
        }

        return (low, BitPacking.WidthOf((ulong)(high - low)));
    }

    /// <summary>0, 1 or 2 differences: compared by the bits that the groups would take.</summary>
    private static int ShortestOrder(ReadOnlySpan<long> values)
    {
        // Differences usually win, so the other two can stop early. Of equals, the lowest is the least work to read.
        var differences = BitsOf(values, order: 1, most: long.MaxValue);
        var plain = BitsOf(values, order: 0, most: differences);
        var (order, bits) = plain <= differences ? (0, plain) : (1, differences);
        return BitsOf(values, MaxOrder, most: bits - 1) < bits ? MaxOrder : order;
    }

    /// <summary>It stops counting above <paramref name="most"/>.</summary>
    private static long BitsOf(ReadOnlySpan<long> values, int order, long most)
    {
        var bits = order < values.Length ? 0 : long.MaxValue;
        for (var start = order; start < values.Length && bits <= most; start += GroupSize)
        {
            var count = Math.Min(GroupSize, values.Length - start);
            var group = values.Slice(start - order, order + count);
            var (low, width) = order == 0 ? RangeOf(group) : RangeOfDifferences(group, order);
            bits += ((long)count * width) + 64 - BitOperations.LeadingZeroCount(ZigZag(low));
        }

        return bits;
    }

    private static (long Low, int Width) RangeOfDifferences(ReadOnlySpan<long> values, int order)
    {
        var (low, high) = (long.MaxValue, long.MinValue);
        for (var at = order; at < values.Length; at++)
        {
            var difference = values[at] - values[at - 1];
            difference -= order == MaxOrder ? values[at - 1] - values[at - 2] : 0;
            low = Math.Min(low, difference);
            high = Math.Max(high, difference);
        }

        return (low, BitPacking.WidthOf((ulong)(high - low)));
    }
}
