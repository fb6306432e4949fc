using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Reads what <see cref="PartWriter"/> wrote, piece by piece, wherever it was cut.</summary>
internal sealed class PartReader
{
    private const int MaxCount = 1 << 20; // of fields, of tags: a store has less of them
    private readonly ColumnBuffer _texts = new();
    private byte[] _bytes = [];
    private int _start;
    private int _end;

    /// <summary>A part was none: nothing more is read.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Takes more bytes.</summary>
    public void Add(ReadOnlySpan<byte> piece)
    {
        if (_bytes.Length - _end < piece.Length)
        {
            var left = _bytes.AsSpan(_start, _end - _start);
            var larger = left.Length + piece.Length <= _bytes.Length ? _bytes : new byte[Math.Max(2 * _bytes.Length, left.Length + piece.Length)];
            left.CopyTo(larger);
            (_bytes, _start, _end) = (larger, 0, left.Length);
        }

        piece.CopyTo(_bytes.AsSpan(_end));
        _end += piece.Length;
    }

    /// <summary>Gives the next part if all of it is there; else null.</summary>
    public Part? Next()
    {
        var bytes = _bytes.AsSpan(_start, _end - _start);
        if (HasFailed || bytes.Length < sizeof(uint) || BinaryPrimitives.ReadUInt32LittleEndian(bytes) is var length && (uint)(bytes.Length - sizeof(uint)) < length)
        {
            return null;
        }

        _start += sizeof(uint) + (int)length;
        var reader = new ByteReader(bytes.Slice(sizeof(uint), (int)length));
        var part = Read(ref reader);
        HasFailed = part is null || !reader.Ended;
        return HasFailed ? null : part;
    }

    private Part? Read(ref ByteReader reader)
    {
        var (kind, points, series) = ((PartKind)reader.Byte(), (long)(reader.Varint() & long.MaxValue), reader.Count(int.MaxValue));
        Part? part = kind switch
        {
            PartKind.Schema => new Part.Schema(reader.Count(int.MaxValue), reader.Text(int.MaxValue), Fields(ref reader), Texts(ref reader)),
            PartKind.Tagged => new Part.Tagged(reader.Count(int.MaxValue), Tags(ref reader)),
            PartKind.Begin => new Part.Begin(reader.Text(int.MaxValue), Texts(ref reader)),
            PartKind.Sums => new Part.Sums(reader.Count(int.MaxValue), Windows(ref reader)),
            PartKind.Rows => new Part.Rows(reader.Count(int.MaxValue), reader.Count(int.MaxValue), Tags(ref reader), Table(ref reader)),
            PartKind.Refused => new Part.Refused(reader.Text(int.MaxValue)),
            PartKind.Progress => new Part.Progress((long)reader.UInt64()),
            PartKind.End => new Part.End(),
            PartKind.Behind => new Part.Behind(),
            _ => null,
        };
        return part is null ? null : part with { Points = points, Series = series };
    }

    private static Field[] Fields(ref ByteReader reader)
    {
        var fields = new List<Field>();
        for (var left = reader.Count(MaxCount); left > 0 && !reader.Failed; left--)
        {
            var type = Type(ref reader);
            fields.Add(new Field(fields.Count, reader.Text(int.MaxValue), type));
        }

        return [.. fields];
    }

    private static string[] Texts(ref ByteReader reader)
    {
        var texts = new List<string>();
        for (var left = reader.Count(MaxCount); left > 0 && !reader.Failed; left--)
        {
            texts.Add(reader.Text(int.MaxValue));
        }

        return [.. texts];
    }

    private static Tag[] Tags(ref ByteReader reader)
    {
        var tags = new List<Tag>();
        for (var left = reader.Count(MaxCount); left > 0 && !reader.Failed; left--)
        {
            tags.Add(new Tag(reader.Text(int.MaxValue), reader.Text(int.MaxValue)));
        }

        return [.. tags];
    }

    private static FieldType Type(ref ByteReader reader)
    {
        var type = (FieldType)reader.Byte();
        if (type is < FieldType.Float or > FieldType.Text)
        {
            reader.Fail();
        }

        return type;
    }

    private static long[] Times(ref ByteReader reader)
    {
        var times = new long[reader.Count(PartWriter.MaxRows)];
        PackedIntegers.Read(ref reader, times);
        return times;
    }

    private WindowSums Windows(ref ByteReader reader)
    {
        var type = Type(ref reader);
        var starts = Times(ref reader);
        var partials = new Partial[starts.Length];
        var all = MemoryMarshal.Cast<Partial, ulong>(partials.AsSpan());
        var values = new ulong[starts.Length];
        for (var column = 0; column < PartWriter.PartialWidth && !reader.Failed; column++)
        {
            if (!reader.Bool())
            {
                continue;
            }

            BlockColumn.Read(ref reader, values, _texts);
            for (var i = 0; i < values.Length; i++)
            {
                all[(i * PartWriter.PartialWidth) + column] = values[i];
            }
        }

        return new WindowSums(type, starts, partials);
    }

    private RowTable Table(ref ByteReader reader)
    {
        var times = Times(ref reader);
        var width = reader.Count(times.Length <= 1 ? MaxCount : PartWriter.MaxCells / times.Length);
        var table = new RowTable(width);
        foreach (var time in times)
        {
            table.Add(time);
        }

        for (var column = 0; column < width && !reader.Failed; column++)
        {
            ReadColumn(ref reader, table, column);
        }

        return table;
    }

    private void ReadColumn(ref ByteReader reader, RowTable table, int column)
    {
        var kind = (CellKind)reader.Byte();
        if (kind == CellKind.Null)
        {
            return;
        }

        var present = reader.Bool() ? reader.Raw((table.Count + 7) / 8) : default;
        var rows = new List<int>();
        for (var row = 0; row < table.Count; row++)
        {
            if (present.IsEmpty || (present[row / 8] & (1 << (row % 8))) != 0)
            {
                rows.Add(row);
            }
        }

        _texts.Clear();
        var values = new ulong[rows.Count];
        BlockColumn.Read(ref reader, values, _texts);
        var known = new Dictionary<ulong, string>();
        if (kind == CellKind.Text && !Array.TrueForAll(values, _texts.HasText))
        {
            reader.Fail();
        }

        for (var i = 0; i < rows.Count && !reader.Failed; i++)
        {
            table[rows[i]][column] = kind switch
            {
                CellKind.Float => Cell.Of(BitConverter.UInt64BitsToDouble(values[i])),
                CellKind.Integer => Cell.Of((long)values[i]),
                CellKind.Unsigned => Cell.Of(values[i]),
                CellKind.Boolean => Cell.Of(values[i] != 0),
                CellKind.Text => Cell.Of(known.TryGetValue(values[i], out var text) ? text : known[values[i]] = Encoding.UTF8.GetString(_texts.Text(values[i]))),
                _ => default,
            };
        }
    }
}
