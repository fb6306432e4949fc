using System.Runtime.InteropServices;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The values of a field in a block, in the form that suits them.</summary>
/// <remarks>A byte names the form. Persisted: numbers stay.</remarks>
internal static class BlockColumn
{
    private const byte Integers = 1; // PackedIntegers; booleans are 0 and 1
    private const byte Decimals = 2; // exponent, PackedIntegers
    private const byte Xor = 3; // XorFloats
    private const byte Dictionary = 4; // number of texts, each with its length; PackedIntegers of their places
    private const int MaxTexts = ushort.MaxValue;

    /// <summary>Writes values; of texts they are numbers in <paramref name="texts"/>. <paramref name="scratch"/> is working memory for as many.</summary>
    /// <remarks>If the caller has them <paramref name="encoded"/> already, those bytes are written.</remarks>
    public static void Write(
        ByteWriter writer, FieldType type, ReadOnlySpan<ulong> values, SpanTable? texts, Span<long> scratch,
        ReadOnlySpan<byte> encoded = default)
    {
        if (!encoded.IsEmpty)
        {
            writer.Raw(encoded);
            return;
        }

        scratch = scratch[..values.Length];
        if (type == FieldType.Float)
        {
            WriteFloats(writer, values, scratch);
            return;
        }

        if (type == FieldType.Text)
        {
            WriteTexts(writer, values, texts!, scratch);
            return;
        }

        writer.Byte(Integers);
        MemoryMarshal.Cast<ulong, long>(values).CopyTo(scratch);
        PackedIntegers.Write(writer, scratch);
    }

    /// <summary>Reads as many values as <paramref name="values"/> has room for; texts go into <paramref name="texts"/>, and their values say where. On bytes that are none the reader fails.</summary>
    public static void Read(ref ByteReader reader, Span<ulong> values, ColumnBuffer texts)
    {
        var integers = MemoryMarshal.Cast<ulong, long>(values);
        switch (reader.Byte())
        {
            case Integers:
                PackedIntegers.Read(ref reader, integers);
                break;
            case Decimals when reader.Byte() is var exponent && DecimalFloats.IsExponent(exponent):
                PackedIntegers.Read(ref reader, integers);
                DecimalFloats.Unscale(integers, exponent);
                break;
            case Xor:
                XorFloats.Read(ref reader, values);
                break;
            case Dictionary:
                ReadTexts(ref reader, values, texts);
                break;
            default:
                reader.Fail();
                break;
        }
    }

    /// <summary>Whether the column that begins here is in the form of texts.</summary>
    public static bool HasTexts(ReadOnlySpan<byte> column) => column is [Dictionary, ..];

    private static void WriteFloats(ByteWriter writer, ReadOnlySpan<ulong> values, Span<long> scratch)
    {
        var exponent = DecimalFloats.TryScale(values, scratch);
        if (exponent < 0)
        {
            writer.Byte(Xor);
            XorFloats.Write(writer, values);
            return;
        }

        writer.Byte(Decimals);
        writer.Byte((byte)exponent);
        PackedIntegers.Write(writer, scratch);
    }

    private static void WriteTexts(ByteWriter writer, ReadOnlySpan<ulong> values, SpanTable texts, Span<long> scratch)
    {
        writer.Byte(Dictionary);

        // Only the texts of this block, in the order in which it needs them.
        var places = new Dictionary<ulong, long>();
        for (var i = 0; i < values.Length; i++)
        {
            if (!places.TryGetValue(values[i], out var place))
            {
                places[values[i]] = place = places.Count;
            }

            scratch[i] = place;
        }

        writer.Varint((ulong)places.Count);
        var next = 0L;
        for (var i = 0; i < values.Length; i++)
        {
            if (scratch[i] == next)
            {
                writer.Bytes(texts[(int)values[i]]);
                next++;
            }
        }

        PackedIntegers.Write(writer, scratch);
    }

    private static void ReadTexts(ref ByteReader reader, Span<ulong> values, ColumnBuffer texts)
    {
        var places = new ulong[reader.Count(MaxTexts)];
        for (var i = 0; i < places.Length; i++)
        {
            places[i] = texts.Keep(reader.Bytes(int.MaxValue));
        }

        PackedIntegers.Read(ref reader, MemoryMarshal.Cast<ulong, long>(values));
        foreach (ref var value in values)
        {
            if (value >= (ulong)places.Length)
            {
                reader.Fail();
                return;
            }

            value = places[value];
        }
    }
}
