using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>How a group of rows is stored: a block of times, and a block per field that has values.</summary>
/// <remarks>
/// Times: count as varint, <see cref="PackedIntegers"/>, perhaps the group's <see cref="VersionBlock"/>, the last one as i64.
/// Values: a byte of flags, count as varint, the numbers of their rows unless all have one, <see cref="BlockColumn"/>,
/// and for <see cref="SummarizedValues"/> or more nine 64-bit words: sum, lowest, highest, first, last, and the times of the last four. Both end with a CRC32C whose salt
/// is that of the key, so a block is not taken for another's.
/// </remarks>
internal static class StoredBlock
{
    /// <summary>Rows of a group at most: some 2 kB per field, so a question about an hour does not unpack a month.</summary>
    public const int MaxRows = 2048;

    /// <summary>A group with so many rows is not merged with later ones.</summary>
    public const int LargeRows = (MaxRows / 2) + 1;

    /// <summary>Texts of a group at most, in bytes, unless it is a single row: a group is read, united and written as a whole.</summary>
    public const int MaxTextBytes = 4 << 20;

    /// <summary>Fewer values are unpacked as fast as a summary is read.</summary>
    public const int SummarizedValues = 32;

    private const byte Sparse = 1;
    private const byte Summarized = 2;
    private const int SummarySize = 9 * sizeof(ulong);
    private const int CrcSize = sizeof(uint);

    /// <summary><paramref name="versions"/> is empty unless the block is to hold those of its group.</summary>
    public static void WriteTimes(
        ByteWriter writer, ReadOnlySpan<byte> key, ReadOnlySpan<long> times, ReadOnlySpan<byte> versions,
        Span<long> scratch)
    {
        writer.Clear();
        writer.Varint((ulong)times.Length);
        times.CopyTo(scratch);
        PackedIntegers.Write(writer, scratch[..times.Length]);
        writer.Raw(versions);
        writer.UInt64((ulong)times[^1]);
        Close(writer, key);
    }

    /// <summary>Writes the values of a field that has some.</summary>
    /// <param name="writer">Is cleared.</param>
    /// <param name="key">Where the block will be.</param>
    /// <param name="column">For its type and its texts.</param>
    /// <param name="values">In order.</param>
    /// <param name="times">Of the values.</param>
    /// <param name="rows">Of the values, within the group; empty if every row has one. Used as working memory.</param>
    /// <param name="scratch">Working memory for as many.</param>
    /// <param name="encoded">The values as a <see cref="BlockColumn"/>, if that is known.</param>
    public static void WriteValues(
        ByteWriter writer, ReadOnlySpan<byte> key, RowColumn column, ReadOnlySpan<ulong> values, ReadOnlySpan<long> times, Span<long> rows, Span<long> scratch,
        ReadOnlySpan<byte> encoded = default)
    {
        var summarized = values.Length >= SummarizedValues;
        writer.Clear();
        writer.Byte((byte)((rows.IsEmpty ? 0 : Sparse) | (summarized ? Summarized : 0)));
        writer.Varint((ulong)values.Length);
        if (!rows.IsEmpty)
        {
            PackedIntegers.Write(writer, rows);
        }

        BlockColumn.Write(writer, column.Field.Type, values, column.Texts, scratch, encoded);
        if (summarized)
        {
            var summary = BlockSummary.Of(column.Field.Type, times, values);
            writer.UInt64(summary.Sum.Bits);
            writer.UInt64(summary.Min.Bits);
            writer.UInt64(summary.Max.Bits);
            writer.UInt64(summary.First.Bits);
            writer.UInt64(summary.Last.Bits);
            writer.UInt64((ulong)summary.MinTimeNs);
            writer.UInt64((ulong)summary.MaxTimeNs);
            writer.UInt64((ulong)times[0]);
            writer.UInt64((ulong)times[^1]);
        }

        Close(writer, key);
    }

    /// <summary>Ends a block with its checksum.</summary>
    public static void Close(ByteWriter writer, ReadOnlySpan<byte> key) => writer.UInt32(Crc32C.Of(writer.Written, Crc32C.Of(key)));

    /// <summary>The bytes of a block without their checksum.</summary>
    /// <exception cref="OrderedStoreFailure">They are not what was written there.</exception>
    public static ReadOnlySpan<byte> Check(ReadOnlySpan<byte> key, ReadOnlySpan<byte> block)
    {
        if (block.Length <= CrcSize || BinaryPrimitives.ReadUInt32LittleEndian(block[^CrcSize..]) != Crc32C.Of(block[..^CrcSize], Crc32C.Of(key)))
        {
            throw Damaged(key);
        }

        return WithoutChecksum(block);
    }

    /// <summary>The bytes of a block that was checked before.</summary>
    public static ReadOnlySpan<byte> WithoutChecksum(ReadOnlySpan<byte> block) => block[..^CrcSize];

    /// <summary>The number of rows and the last time of a checked block of times.</summary>
    public static (int Count, long LastNs) ReadExtent(ReadOnlySpan<byte> key, ReadOnlySpan<byte> block)
    {
        var reader = new ByteReader(block);
        var count = reader.Count(MaxRows);
        return reader.Remaining > sizeof(long) ? (count, BinaryPrimitives.ReadInt64LittleEndian(block[^sizeof(long)..])) : throw Damaged(key);
    }

    /// <summary>Reads a checked block of times. Returns how many there are, and the versions if it holds them.</summary>
    public static int ReadTimes(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> block, Span<long> times, out ReadOnlySpan<byte> versions)
    {
        var reader = new ByteReader(block);
        var count = reader.Count(MaxRows);
        PackedIntegers.Read(ref reader, times[..count]);
        if (reader.Failed || count == 0 || reader.Remaining < sizeof(long))
        {
            throw Damaged(key);
        }

        versions = reader.Rest[..^sizeof(long)];
        return count;
    }

    /// <summary>How many values a checked block has, when the first and the last are, and what they come to; no times if it has no summary.</summary>
    public static (int Count, bool HasSummary) ReadHead(ReadOnlySpan<byte> block)
    {
        var reader = new ByteReader(block);
        var flags = reader.Byte();
        return (reader.Count(MaxRows), (flags & Summarized) != 0 && reader.Remaining > SummarySize);
    }

    /// <summary>The times of the first and the last value of a block that has a summary.</summary>
    public static (long FirstNs, long LastNs) ReadRange(ReadOnlySpan<byte> block) => ((long)Word(block, 7), (long)Word(block, 8));

    /// <summary>What the values of a block that has a summary come to.</summary>
    public static BlockSummary ReadSummary(FieldType type, ReadOnlySpan<byte> block)
    {
        var (sum, min, max, first, last) = (Word(block, 0), Word(block, 1), Word(block, 2), Word(block, 3), Word(block, 4));
        return new BlockSummary(
            ReadHead(block).Count, new(type, sum), new(type, min), (long)Word(block, 5), new(type, max), (long)Word(block, 6), new(type, first), new(type, last));
    }

    /// <summary>Reads a checked block of values with the rows that they are in.</summary>
    /// <param name="key">Where it is.</param>
    /// <param name="block">The block.</param>
    /// <param name="type">Of its field.</param>
    /// <param name="values">Room for them.</param>
    /// <param name="rows">As long as the group; not written if every row of the group has one.</param>
    /// <param name="texts">Gets the texts.</param>
    /// <returns>How many, and whether <paramref name="rows"/> says where.</returns>
    public static (int Count, bool IsSparse) ReadValues(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> block, FieldType type, Span<ulong> values, Span<long> rows,
        ColumnBuffer texts)
    {
        var reader = new ByteReader(block);
        var sparse = (reader.Byte() & Sparse) != 0;
        var count = reader.Count(rows.Length);
        if (sparse)
        {
            PackedIntegers.Read(ref reader, rows[..count]);
            for (var i = 0; i < count; i++)
            {
                if ((ulong)rows[i] >= (ulong)rows.Length)
                {
                    reader.Fail();
                }
            }
        }

        if (BlockColumn.HasTexts(reader.Rest) != (type == FieldType.Text))
        {
            reader.Fail();
        }

        BlockColumn.Read(ref reader, values[..count], texts);
        return reader.Failed || count == 0 ? throw Damaged(key) : (count, sparse);
    }

    /// <summary>The <see cref="BlockColumn"/> in a checked block that has a value in every row.</summary>
    public static ReadOnlySpan<byte> EncodedValues(ReadOnlySpan<byte> block)
    {
        var reader = new ByteReader(block[sizeof(byte)..]);
        reader.Count(MaxRows);
        return ReadHead(block).HasSummary ? reader.Rest[..^SummarySize] : reader.Rest;
    }

    private static ulong Word(ReadOnlySpan<byte> block, int index) => MemoryMarshal.Read<ulong>(block[^SummarySize..][(index * sizeof(ulong))..]);

    public static OrderedStoreFailure Damaged(ReadOnlySpan<byte> key) =>
        new($"The block of points under {Convert.ToHexString(key)} is damaged: suspect the disk, and restore this node from a replica.", isCorruption: true);
}
