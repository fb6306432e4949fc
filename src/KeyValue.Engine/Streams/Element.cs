using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>A stored field name or value: text, or the integer that the text represents.</summary>
/// <remarks>It starts with a varint of up to 65 bits. If the lowest bit is set, the rest is the zigzag-encoded integer.
/// Otherwise the rest is the length of the text that follows.</remarks>
internal readonly ref struct Element
{
    private Element(ReadOnlySpan<byte> text) => Text = text;

    private Element(long integer) => (Integer, IsInteger) = (integer, true);

    public bool IsInteger { get; }

    public long Integer { get; }

    /// <summary>Empty for an integer.</summary>
    public ReadOnlySpan<byte> Text { get; }

    public static void Write(ByteWriter writer, ReadOnlySpan<byte> text)
    {
        if (!IntegerText.TryParse(text, out var integer))
        {
            writer.Varint((ulong)text.Length << 1);
            writer.Raw(text);
            return;
        }

        var zigzag = (ulong)((integer << 1) ^ (integer >> 63));
        writer.Byte((byte)(((zigzag & 0x3F) << 1) | (zigzag > 0x3F ? 0x81u : 1)));
        if (zigzag > 0x3F)
        {
            writer.Varint(zigzag >> 6);
        }
    }

    public static Element Read(scoped ref ByteReader reader)
    {
        var first = reader.Byte();
        var rest = (uint)((first & 0x7F) >> 1) | (first < 0x80 ? 0 : reader.Varint() << 6);
        return (first & 1) == 0
            ? new Element(reader.Raw((int)Math.Min(rest, int.MaxValue)))
            : new Element((long)(rest >> 1) ^ -(long)(rest & 1));
    }

    /// <summary>The element as text. An integer is formatted into <paramref name="digits"/>.</summary>
    public ReadOnlySpan<byte> Spell(Span<byte> digits) =>
        IsInteger ? digits[..IntegerText.Format(Integer, digits)] : Text;
}
