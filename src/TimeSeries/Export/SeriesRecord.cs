using System.Runtime.InteropServices;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>Consecutive points of one series, as a backup stores them. Reused.</summary>
/// <remarks>
/// Format 1, with varints unless stated: the byte 1; the <see cref="SeriesName"/>; the number of fields, and for each
/// its type as a byte and its name; the number of values. Four columns follow, with the values ordered by time and
/// field name:
/// <list type="number">
/// <item>twice the field's index, plus 1 if the value begins a point;</item>
/// <item>for each point, the zigzag delta of the delta of its time;</item>
/// <item>the zigzag delta of the version;</item>
/// <item>a string's length and bytes, a float as u64, or else the zigzag delta to the field's previous value.</item>
/// </list>
/// Format 2, from feature level 5: the byte 2; the database and the policy, each after its length; and a
/// <see cref="GroupBatch"/> of one group, which has its fields in the order of their names and in every row.
/// </remarks>
internal sealed class SeriesRecord
{
    private const byte Format = 1, GroupFormat = 2;
    private const int MaxValues = 1 << 20;

    private readonly List<Field> _fields = [];
    private readonly Dictionary<Field, int> _indexes = [];
    private ulong[] _previous = [];
    private GroupBatchReader? _reader;

    public SeriesName Name { get; set; } = null!;

    /// <summary>In the order of <see cref="PointValue.Compare(in PointValue, in PointValue)"/>.</summary>
    /// <remarks>The caller may change them, so the record has no <see cref="Group"/> afterwards.</remarks>
    public List<PointValue> Values
    {
        get
        {
            if (Group is { Rows: var rows })
            {
                field.Clear();
                PointValue.AddRows(field, new(rows, 0, rows.Count), rows.Columns);
                Group = null;
            }

            return field;
        }

        set;
    } = [];

    /// <summary>The points of a record of format 2.</summary>
    public GroupBatchReader? Group { get; private set; }

    public TimeBounds Times => Group is { Rows: var rows } ? new(rows.Times[0], rows.Times[^1])
        : Values is [var first, ..] ? new(first.TimeNs, Values[^1].TimeNs)
        : TimeBounds.None;

    /// <summary>Writes a record of format 2.</summary>
    public static void Write(ByteWriter writer, SeriesName name, ReadOnlySpan<byte> group)
    {
        writer.Byte(GroupFormat);
        writer.Text(name.Database);
        writer.Text(name.Policy);
        writer.Raw(group);
    }

    public void Write(ByteWriter writer)
    {
        var values = CollectionsMarshal.AsSpan(Values);
        WriteHead(writer, values);
        for (var i = 0; i < values.Length; i++)
        {
            writer.Varint(((ulong)_indexes[values[i].Field] << 1) | (BeginsPoint(values, i) ? 1u : 0));
        }

        var (time, step, version) = (0L, 0L, 0ul);
        for (var i = 0; i < values.Length; i++)
        {
            if (BeginsPoint(values, i))
            {
                writer.Varint(Zigzag(values[i].TimeNs - time - step));
                (time, step) = (values[i].TimeNs, i == 0 ? 0 : values[i].TimeNs - time);
            }
        }

        foreach (ref var value in values)
        {
            writer.Varint(Zigzag((long)(value.Version - version)));
            version = value.Version;
        }

        foreach (ref var value in values)
        {
            if (value.Field.Type == FieldType.Text)
            {
                writer.Bytes(value.Text);
            }
            else if (value.Field.Type == FieldType.Float)
            {
                writer.UInt64(value.Bits);
            }
            else
            {
                ref var previous = ref _previous[_indexes[value.Field]];
                writer.Varint(Zigzag((long)(value.Bits - previous)));
                previous = value.Bits;
            }
        }
    }

    /// <summary>False if the bytes are not a record with at least one value.</summary>
    public bool TryRead(ReadOnlySpan<byte> bytes)
    {
        Group = null;
        if (bytes is [GroupFormat, .. var rest])
        {
            return TryReadGroup(new ByteReader(rest));
        }

        var reader = new ByteReader(bytes);
        if (reader.Byte() != Format || !TryReadHead(ref reader))
        {
            return false;
        }

        var values = CollectionsMarshal.AsSpan(Values);
        foreach (ref var value in values)
        {
            // TimeNs holds the flag until the next column is read.
            var code = reader.Count((2 * _fields.Count) - 1);
            value = new PointValue(code & 1, _fields[code >> 1], 0, null, 0);
        }

        var (time, step, version, isOrdered) = (0L, 0L, 0ul, values[0].TimeNs == 1);
        for (var i = 0; i < values.Length; i++)
        {
            if (values[i].TimeNs == 1)
            {
                var next = time + step + Unzigzag(reader.Varint());
                (time, step) = (next, i == 0 ? 0 : next - time);
            }

            values[i].TimeNs = time;
            isOrdered &= i == 0 || PointValue.Compare(values[i - 1], values[i]) < 0;
        }

        foreach (ref var value in values)
        {
            value.Version = version += (ulong)Unzigzag(reader.Varint());
        }

        foreach (ref var value in values)
        {
            var type = value.Field.Type;
            value.Text = type == FieldType.Text ? reader.Bytes(int.MaxValue).ToArray() : null;
            value.Bits = type == FieldType.Text ? 0
                : type == FieldType.Float ? reader.UInt64()
                : _previous[value.Field.Number] += (ulong)Unzigzag(reader.Varint());
        }

        return reader.Ended && isOrdered;
    }

    /// <summary>The sum that a store has for the values that <see cref="TryRead"/> has just read.</summary>
    public DigestSum Sum()
    {
        var series = PointHash.OfSeries(PointHash.OfPolicy(Name.Database, Name.Policy), SeriesKey.IdOf(Name.Key));
        var sum = default(DigestSum);
        if (Group is { Rows: var rows })
        {
            sum.Add(series, new RowSlice(rows, 0, rows.Count), through: ulong.MaxValue);
            return sum;
        }

        var columns = _fields.ConvertAll(field => PointHash.OfColumn(series, field));
        foreach (ref var value in CollectionsMarshal.AsSpan(Values))
        {
            var bits = value.Text is null ? value.Bits : Hash64.Of(value.Text);
            sum.Add(columns[value.Field.Number], value.TimeNs, bits, value.Version);
        }

        return sum;
    }

    private static bool BeginsPoint(Span<PointValue> values, int i) => i == 0 || values[i].TimeNs != values[i - 1].TimeNs;

    private static ulong Zigzag(long value) => (ulong)((value << 1) ^ (value >> 63));

    private static long Unzigzag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    private void WriteHead(ByteWriter writer, Span<PointValue> values)
    {
        _fields.Clear();
        _indexes.Clear();
        foreach (ref var value in values)
        {
            if (_indexes.TryAdd(value.Field, _fields.Count))
            {
                _fields.Add(value.Field);
            }
        }

        writer.Byte(Format);
        Name.Write(writer);
        writer.Varint((ulong)_fields.Count);
        foreach (var field in _fields)
        {
            writer.Byte((byte)field.Type);
            writer.Bytes(field.Utf8);
        }

        writer.Varint((ulong)values.Length);
        _previous = new ulong[_fields.Count];
    }

    private bool TryReadGroup(ByteReader reader)
    {
        var (database, policy) = (reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName));
        var group = _reader ??= new();
        group.Open(reader.Rest.ToArray());
        if (reader.Failed || !group.MoveNext() || !group.IsLast || !group.Rows.IsDense)
        {
            return false;
        }

        (Name, Group) = (new(database, policy, group.Key.ToArray()), group);
        var fields = group.Rows.Columns.Select(column => column.Field).ToList();
        return fields.Zip(fields.Skip(1), PointValue.Compare).All(order => order < 0);
    }

    private bool TryReadHead(ref ByteReader reader)
    {
        Name = SeriesName.Read(ref reader);
        _fields.Clear();
        for (var count = reader.Count(MaxValues); count > 0 && !reader.Failed; count--)
        {
            var (type, name) = ((FieldType)reader.Byte(), reader.Text(SeriesKey.MaxBytes));
            _fields.Add(new Field(_fields.Count, name, type));
            if (type is < FieldType.Float or > FieldType.Text || _fields[^1].Utf8.Length > SeriesKey.MaxBytes)
            {
                return false;
            }
        }

        CollectionsMarshal.SetCount(Values, reader.Count(Math.Min(MaxValues, reader.Remaining)));
        _previous = new ulong[_fields.Count];
        return _fields.Count > 0 && Values.Count > 0;
    }
}
