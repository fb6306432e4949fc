using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>The fields of an entry: <c>[varint length of the names][names][values]</c>.</summary>
/// <remarks>Each name and value is an <see cref="Element"/>. This form is in logs and backups.</remarks>
internal readonly ref struct PackedFields(ReadOnlySpan<byte> names, ReadOnlySpan<byte> values)
{
    public ReadOnlySpan<byte> Names { get; } = names;

    public ReadOnlySpan<byte> Values { get; } = values;

    public static PackedFields Of(ReadOnlySpan<byte> packed)
    {
        var reader = new ByteReader(packed);
        var names = reader.Bytes(int.MaxValue);
        return new PackedFields(names, reader.Rest);
    }

    public static bool IsValid(ReadOnlySpan<byte> packed)
    {
        var fields = Of(packed);
        return CountOf(fields.Names) is > 0 and var count && count == CountOf(fields.Values);
    }

    /// <summary>The number of elements; -1 if they are malformed.</summary>
    public static int CountOf(ReadOnlySpan<byte> elements)
    {
        var reader = new ByteReader(elements);
        var count = 0;
        for (; reader is { Remaining: > 0, Failed: false }; count++)
        {
            Element.Read(ref reader);
        }

        return reader.Failed ? -1 : count;
    }

    /// <summary>The total length of the elements as text.</summary>
    public static long TextBytes(ReadOnlySpan<byte> elements)
    {
        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        var bytes = 0L;
        for (var reader = new ByteReader(elements); reader.Remaining > 0;)
        {
            bytes += Element.Read(ref reader).Spell(digits).Length;
        }

        return bytes;
    }

    /// <summary>The size of the elements in a listpack.</summary>
    public static long ListpackBytes(ReadOnlySpan<byte> elements, out int count)
    {
        var bytes = 0L;
        var reader = new ByteReader(elements);
        for (count = 0; reader.Remaining > 0; count++)
        {
            var element = Element.Read(ref reader);
            bytes += element.IsInteger
                ? ListpackWriter.BytesOfNumber(element.Integer)
                : ListpackWriter.BytesOfText(element.Text.Length);
        }

        return bytes;
    }
}
