using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Writes parts as bytes: a length (u32), a kind, values read and series chosen (varints), then what the part says.</summary>
/// <remarks>
/// Numbers of kinds, and the order of what a <see cref="Partial"/> has, are for ever. Columns are packed as those of sealed blocks are: a million rows of a gauge are
/// some megabytes. A part may be longer than a message, which no text of a point is too long for.
/// </remarks>
internal sealed class PartWriter
{
    /// <summary>Rows, or windows, that one part has at most.</summary>
    public const int MaxRows = 1 << 15;

    /// <summary>Cells that one part has at most, unless it is a single row.</summary>
    public const int MaxCells = 1 << 20;

    /// <summary>64-bit values of a <see cref="Partial"/>.</summary>
    public const int PartialWidth = 11;

    private readonly ByteWriter _bytes = new(64 << 10);
    private readonly SpanTable _texts = new();
    private ulong[] _values = [];
    private long[] _scratch = [];
    private byte[] _text = [];
    private (string Text, ulong Number) _last = ("", 0); // tags are the same text in each row

    /// <summary>How many bytes wait.</summary>
    public int Length => _bytes.Length;

    /// <summary>What was written since the last <see cref="Clear"/>.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    public void Clear() => _bytes.Clear();

    public void Write(Part part)
    {
        var start = _bytes.Length;
        _bytes.UInt32(0);
        _bytes.Byte((byte)KindOf(part));
        _bytes.Varint((ulong)part.Points);
        _bytes.Varint((ulong)part.Series);
        switch (part)
        {
            case Part.Schema schema:
                Write(schema);
                break;
            case Part.Tagged tagged:
                _bytes.Varint((ulong)tagged.Source);
                Write(tagged.Tags);
                break;
            case Part.Begin begin:
                _bytes.Text(begin.Measurement);
                Write(begin.Values);
                break;
            case Part.Sums sums:
                _bytes.Varint((ulong)sums.Read);
                Write(sums.Windows);
                break;
            case Part.Rows rows:
                _bytes.Varint((ulong)rows.Read);
                _bytes.Varint((ulong)rows.Source);
                Write(rows.Tags);
                Write(rows.Table);
                break;
            case Part.Progress progress:
                _bytes.UInt64((ulong)progress.Time);
                break;
            case Part.Refused refused:
                _bytes.Text(refused.Error);
                break;
        }

        _bytes.PatchUInt32(start, (uint)(_bytes.Length - start - sizeof(uint)));
    }

    private static PartKind KindOf(Part part) => part switch
    {
        Part.Schema => PartKind.Schema,
        Part.Tagged => PartKind.Tagged,
        Part.Begin => PartKind.Begin,
        Part.Sums => PartKind.Sums,
        Part.Rows => PartKind.Rows,
        Part.Refused => PartKind.Refused,
        Part.Progress => PartKind.Progress,
        Part.End => PartKind.End,
        Part.Behind => PartKind.Behind,
        _ => throw new ArgumentException($"{part.GetType().Name} is nothing that a node says of itself", nameof(part)),
    };

    private void Write(Part.Schema schema)
    {
        _bytes.Varint((ulong)schema.Policy);
        _bytes.Text(schema.Name);
        _bytes.Varint((ulong)schema.Fields.Count);
        foreach (var field in schema.Fields)
        {
            _bytes.Byte((byte)field.Type);
            _bytes.Text(field.Name);
        }

        Write(schema.TagKeys);
    }

    private void Write(IReadOnlyList<string> texts)
    {
        _bytes.Varint((ulong)texts.Count);
        foreach (var text in texts)
        {
            _bytes.Text(text);
        }
    }

    private void Write(IReadOnlyList<Tag> tags)
    {
        _bytes.Varint((ulong)tags.Count);
        foreach (var tag in tags)
        {
            _bytes.Text(tag.Key);
            _bytes.Text(tag.Value);
        }
    }

    private void Write(WindowSums windows)
    {
        _bytes.Byte((byte)windows.Type);
        WriteTimes(windows.Starts);
        var all = MemoryMarshal.Cast<Partial, ulong>(windows.Partials);
        for (var column = 0; column < PartialWidth; column++)
        {
            // Most functions need few of them, and leave the others 0.
            var values = Values(windows.Starts.Length);
            var some = 0ul;
            for (var i = 0; i < values.Length; i++)
            {
                some |= values[i] = all[(i * PartialWidth) + column];
            }

            _bytes.Bool(some != 0);
            if (some != 0)
            {
                BlockColumn.Write(_bytes, TypeOf(column, windows.Type), values, null, _scratch);
            }
        }
    }

    /// <summary>The type of a value of a <see cref="Partial"/> whose points are of another.</summary>
    public static FieldType TypeOf(int column, FieldType type) => column switch
    {
        1 => FieldType.Float, // the sum of floats
        >= 3 and <= 6 when type == FieldType.Float => FieldType.Float, // the lowest, the highest, the first, the last
        _ => FieldType.Integer,
    };

    private void Write(RowTable table)
    {
        var times = ArrayPool<long>.Shared.Rent(table.Count);
        table.Times.CopyTo(times);
        WriteTimes(times.AsSpan(0, table.Count));
        ArrayPool<long>.Shared.Return(times);
        _bytes.Varint((ulong)table.Width);
        for (var column = 0; column < table.Width; column++)
        {
            Write(table, column);
        }
    }

    private void WriteTimes(ReadOnlySpan<long> times)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(times.Length, MaxRows);
        _bytes.Varint((ulong)times.Length);
        Values(times.Length);
        times.CopyTo(_scratch);
        PackedIntegers.Write(_bytes, _scratch.AsSpan(0, times.Length));
    }

    /// <summary>The kind that the cells have which are not null, whether some are, which, and the values of the others.</summary>
    private void Write(RowTable table, int column)
    {
        var values = Values(table.Count);
        var (kind, count) = (CellKind.Null, 0);
        _texts.Clear();
        _last = ("", (ulong)_texts.Add([]));
        for (var row = 0; row < table.Count; row++)
        {
            if (table[row][column] is { IsNull: false } cell)
            {
                kind = kind == CellKind.Null || kind == cell.Kind ? cell.Kind : throw new InvalidOperationException("A column of a series has values of one kind.");
                values[count++] = kind == CellKind.Text ? Number(cell.Text) : cell.Unsigned;
            }
        }

        _bytes.Byte((byte)kind);
        if (kind == CellKind.Null)
        {
            return;
        }

        _bytes.Bool(count < table.Count);
        for (var row = 0; row < table.Count && count < table.Count; row += 8)
        {
            var present = 0;
            for (var i = 0; i < 8 && row + i < table.Count; i++)
            {
                present |= table[row + i][column].IsNull ? 0 : 1 << i;
            }

            _bytes.Byte((byte)present);
        }

        BlockColumn.Write(_bytes, TypeOf(kind), values[..count], _texts, _scratch);
    }

    /// <summary>How the values of a kind of cell are packed.</summary>
    public static FieldType TypeOf(CellKind kind) => kind switch
    {
        CellKind.Float => FieldType.Float,
        CellKind.Text => FieldType.Text,
        _ => FieldType.Integer,
    };

    private ulong Number(string text)
    {
        if (text == _last.Text)
        {
            return _last.Number;
        }

        var room = Encoding.UTF8.GetMaxByteCount(text.Length);
        _text = _text.Length < room ? new byte[room] : _text;
        var bytes = _text.AsSpan(0, Encoding.UTF8.GetBytes(text, _text));
        var known = _texts.Find(bytes);
        _last = (text, (ulong)(known >= 0 ? known : _texts.Add(bytes)));
        return _last.Number;
    }

    private Span<ulong> Values(int count)
    {
        if (_values.Length < count)
        {
            (_values, _scratch) = (new ulong[count], new long[count]);
        }

        return _values.AsSpan(0, count);
    }
}

/// <summary>The kinds of parts as bytes: numbers are for ever.</summary>
internal enum PartKind : byte
{
    Schema = 1,
    Tagged = 2,
    Begin = 3,
    Sums = 4,
    Rows = 5,
    Refused = 6,
    End = 7,
    Behind = 8,
    Progress = 9,
}
