using System.Buffers.Binary;
using System.Text;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>Walks over the tags of a <see cref="SeriesKey"/>.</summary>
internal ref struct TagReader(ReadOnlySpan<byte> seriesKey)
{
    private ReadOnlySpan<byte> _rest = seriesKey[(sizeof(ushort) + SeriesKey.MeasurementOf(seriesKey).Length)..];

    /// <summary>In UTF-8.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>In UTF-8.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>A key that has only tags, as they are given.</summary>
    public static byte[] KeyOf(IEnumerable<Tag> tags)
    {
        var key = new ByteWriter();
        void Add(string text)
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            key.UInt16((ushort)bytes.Length);
            key.Raw(bytes);
        }

        Add("");
        foreach (var tag in tags)
        {
            Add(tag.Key);
            Add(tag.Value);
        }

        return key.Written.ToArray();
    }

    /// <summary>Whether UTF-8 spells a text.</summary>
    public static bool Is(ReadOnlySpan<byte> utf8, string text) => utf8.Length == text.Length
        ? Ascii.Equals(utf8, text)
        : utf8.Length > text.Length && !Ascii.IsValid(text) && Encoding.UTF8.GetString(utf8) == text;

    /// <summary>Compares UTF-8 as <see cref="string.CompareOrdinal(string, string)"/> compares its text.</summary>
    public static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        // UTF-16 has U+E000 to U+FFFF, which begin with EE or EF, behind the characters of four bytes.
        static int Rank(byte first) => first is 0xEE or 0xEF ? first + 0x100 : first;
        var same = left.CommonPrefixLength(right);
        return same == left.Length || same == right.Length
            ? left.Length - right.Length
            : Rank(left[same]) - Rank(right[same]);
    }

    public bool MoveNext()
    {
        if (_rest.IsEmpty)
        {
            return false;
        }

        Key = Part();
        Value = Part();
        return true;
    }

    private ReadOnlySpan<byte> Part()
    {
        var part = _rest.Slice(sizeof(ushort), BinaryPrimitives.ReadUInt16LittleEndian(_rest));
        _rest = _rest[(sizeof(ushort) + part.Length)..];
        return part;
    }
}
