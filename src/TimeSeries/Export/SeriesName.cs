using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Names a series in any store.</summary>
/// <remarks>Encoded as the database, the policy and the <see cref="SeriesKey"/>, each after a varint length.</remarks>
internal sealed class SeriesName(string database, string policy, byte[] key)
{
    public string Database => database;

    public string Policy => policy;

    public byte[] Key => key;

    public ReadOnlySpan<byte> Measurement => SeriesKey.MeasurementOf(key);

    /// <summary>The reader fails if the key is not made of whole parts.</summary>
    public static SeriesName Read(ref ByteReader reader)
    {
        var (database, policy) = (reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName));
        var key = reader.Bytes(SeriesKey.MaxBytes);
        var parts = new ByteReader(key);
        var count = 0;
        for (; parts is { Remaining: > 0, Failed: false }; count++)
        {
            parts.Raw(parts.UInt16());
        }

        if (parts.Failed || count % 2 == 0)
        {
            reader.Fail();
        }

        return new(database, policy, key.ToArray());
    }

    public static int Compare(SeriesName left, SeriesName right)
    {
        var order = string.CompareOrdinal(left.Database, right.Database);
        order = order != 0 ? order : string.CompareOrdinal(left.Policy, right.Policy);
        return order != 0 ? order : CompareKeys(left.Key, right.Key);
    }

    /// <summary>By measurement, then as <see cref="Series.Compare"/>: by UTF-16 code units, without decoding.</summary>
    public static int CompareKeys(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        while (!left.IsEmpty && !right.IsEmpty)
        {
            var one = left.Slice(sizeof(ushort), BinaryPrimitives.ReadUInt16LittleEndian(left));
            var other = right.Slice(sizeof(ushort), BinaryPrimitives.ReadUInt16LittleEndian(right));
            var same = one.CommonPrefixLength(other);
            if (same < one.Length || same < other.Length)
            {
                return Rank(one, same) - Rank(other, same);
            }

            left = left[(sizeof(ushort) + same)..];
            right = right[(sizeof(ushort) + same)..];
        }

        return left.Length - right.Length;
    }

    public void Write(ByteWriter writer)
    {
        writer.Text(database);
        writer.Text(policy);
        writer.Bytes(key);
    }

    /// <summary>In UTF-16, U+E000 to U+FFFF come after the surrogate pairs.</summary>
    private static int Rank(ReadOnlySpan<byte> text, int at) =>
        at == text.Length ? -1 : text[at] is 0xEE or 0xEF ? text[at] + 0x100 : text[at];
}
