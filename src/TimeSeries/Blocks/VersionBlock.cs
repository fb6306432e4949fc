using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The versions of the values of a group of rows, as a block. A group without one has version 0 throughout.</summary>
/// <remarks>
/// Count as varint; a version for each row, that of its first value; how many fields have others somewhere, and for each of these its number and a
/// version for each row. Under a key of its own it ends with the checksum of <see cref="StoredBlock"/>.
/// Versions are written as runs, for a batch may have many rows of a series: how many runs, their lengths, their
/// milliseconds and their counters, each packed by itself: the milliseconds come as evenly as the batches do, and the counters are mostly 0.
/// </remarks>
internal sealed class VersionBlock
{
    /// <summary>From level 6, so few are stored with their times: a key and a checksum would be larger than they are.</summary>
    public const int MaxInlineRows = 64;

    private const int CounterBits = 16;
    private readonly ulong[] _rows = new ulong[StoredBlock.MaxRows];
    private readonly ulong[] _own = new ulong[StoredBlock.MaxRows];
    private readonly ulong[] _runs = new ulong[StoredBlock.MaxRows];
    private readonly long[] _lengths = new long[StoredBlock.MaxRows];
    private readonly long[] _scratch = new long[StoredBlock.MaxRows];
    private readonly List<RowColumn> _others = [];

    /// <summary>Writes those of the rows from <paramref name="start"/> to <paramref name="end"/>, that not included.</summary>
    public void Write(ByteWriter writer, RowGroup rows, int start, int end)
    {
        var count = end - start;
        for (var column = rows.Columns.Count - 1; column >= 0; column--)
        {
            Copy(rows.Columns[column], start, _rows.AsSpan(0, count));
        }

        _others.Clear();
        for (var column = 1; column < rows.Columns.Count; column++)
        {
            if (Differs(rows.Columns[column], start, count))
            {
                _others.Add(rows.Columns[column]);
            }
        }

        writer.Clear();
        writer.Varint((ulong)count);
        Pack(writer, _rows.AsSpan(0, count));
        writer.Varint((ulong)_others.Count);
        foreach (var column in _others)
        {
            _rows.AsSpan(0, count).CopyTo(_own);
            Copy(column, start, _own.AsSpan(0, count));
            writer.Varint((ulong)column.Field.Number);
            Pack(writer, _own.AsSpan(0, count));
        }
    }

    /// <summary>Gives those of a checked block to the values of a group, which are there already.</summary>
    public void Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> block, RowGroup into)
    {
        var reader = new ByteReader(block);
        var count = reader.Count(into.Count);
        Unpack(ref reader, _rows.AsSpan(0, count));
        foreach (var column in into.Columns)
        {
            column.Stamp(_rows.AsSpan(0, count));
        }

        for (var others = reader.Count(ushort.MaxValue); others > 0 && !reader.Failed; others--)
        {
            var number = reader.Count(ushort.MaxValue);
            Unpack(ref reader, _own.AsSpan(0, count));
            into.Columns.FirstOrDefault(column => column.Field.Number == number)?.Stamp(_own.AsSpan(0, count));
        }

        if (reader.Failed || count != into.Count)
        {
            throw StoredBlock.Damaged(key);
        }
    }

    private static void Copy(RowColumn column, int start, Span<ulong> versions)
    {
        if (column.CountIn(start, start + versions.Length) == versions.Length)
        {
            column.Versions.Slice(start, versions.Length).CopyTo(versions);
            return;
        }

        for (var i = 0; i < versions.Length; i++)
        {
            versions[i] = column.Has(start + i) ? column.VersionAt(start + i) : versions[i];
        }
    }

    private bool Differs(RowColumn column, int start, int count)
    {
        if (column.Versions.Slice(start, count).SequenceEqual(_rows.AsSpan(0, count)))
        {
            return false;
        }

        for (var i = 0; i < count; i++)
        {
            if (column.Has(start + i) && column.VersionAt(start + i) != _rows[i])
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Writes versions as runs; their number is the caller's to keep.</summary>
    public void Pack(ByteWriter writer, ReadOnlySpan<ulong> versions)
    {
        var runs = 0;
        for (var i = 0; i < versions.Length; i++)
        {
            if (i == 0 || versions[i] != versions[i - 1])
            {
                (_runs[runs], _lengths[runs]) = (versions[i], 0);
                runs++;
            }

            _lengths[runs - 1]++;
        }

        writer.Varint((ulong)runs);
        PackedIntegers.Write(writer, _lengths.AsSpan(0, runs));
        var part = _scratch.AsSpan(0, runs);
        for (var i = 0; i < runs; i++)
        {
            part[i] = (long)(_runs[i] >> CounterBits);
        }

        PackedIntegers.Write(writer, part);
        for (var i = 0; i < runs; i++)
        {
            part[i] = (ushort)_runs[i];
        }

        PackedIntegers.Write(writer, part);
    }

    /// <summary>Reads as many versions as there is room for. On bytes that are none the reader fails.</summary>
    public void Unpack(ref ByteReader reader, Span<ulong> versions)
    {
        var runs = reader.Count(versions.Length);
        var lengths = _lengths.AsSpan(0, runs);
        var part = _scratch.AsSpan(0, runs);
        PackedIntegers.Read(ref reader, lengths);
        PackedIntegers.Read(ref reader, part);
        for (var i = 0; i < runs; i++)
        {
            _runs[i] = (ulong)part[i] << CounterBits;
        }

        PackedIntegers.Read(ref reader, part);
        for (var i = 0; i < runs && !reader.Failed; i++)
        {
            var length = _lengths[i];
            if (length < 1 || length > versions.Length)
            {
                reader.Fail();
                return;
            }

            versions[..(int)length].Fill(_runs[i] | (ushort)part[i]);
            versions = versions[(int)length..];
        }

        if (!versions.IsEmpty)
        {
            reader.Fail();
        }
    }
}
