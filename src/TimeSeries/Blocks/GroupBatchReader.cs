using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Unpacks a <see cref="GroupBatch"/>, and checks all that a store takes for granted. Reused.</summary>
internal sealed class GroupBatchReader
{
    [ThreadStatic]
    private static GroupBatchReader? _ofThread;

    private readonly List<Field> _named = [];
    private readonly ColumnBuffer _texts = new();
    private readonly long[] _rows = new long[StoredBlock.MaxRows];
    private readonly ulong[] _values = new ulong[StoredBlock.MaxRows];
    private readonly ulong[] _versions = new ulong[StoredBlock.MaxRows];
    private readonly VersionBlock _packing = new();
    private ReadOnlyMemory<byte> _rest;
    private ReadOnlyMemory<byte> _key;
    private ReadOnlyMemory<byte> _fields;
    private ReadOnlyMemory<byte> _body;
    private long _weight;
    private bool _isChecked;

    /// <summary>The bytes are no batch. The groups before the failure were whole.</summary>
    public bool Failed { get; private set; }

    /// <summary>No group follows the current one.</summary>
    public bool IsLast => _rest.IsEmpty;

    /// <summary>The current group. Its fields belong to no measurement.</summary>
    public RowGroup Rows { get; } = new(keepsVersions: true);

    /// <summary>The highest version in the current group.</summary>
    public ulong Highest { get; private set; }

    /// <summary>The key of its series.</summary>
    public ReadOnlySpan<byte> Key => _key.Span;

    public ReadOnlySpan<byte> Fields => _fields.Span;

    public ReadOnlySpan<byte> Body => _body.Span;

    /// <summary>Unpacks a <see cref="Body"/> that was checked before. The rows last until this thread's next call.</summary>
    /// <param name="body">Of one group.</param>
    /// <param name="fields">Its fields, or as many of the first as are wanted.</param>
    public static RowGroup Unpack(ReadOnlySpan<byte> body, ReadOnlySpan<Field> fields)
    {
        var (group, values) = (_ofThread ??= new() { _isChecked = true }, 0);
        var reader = new ByteReader(body);
        PackedIntegers.Read(ref reader, group.Rows.Begin(reader.Count(StoredBlock.MaxRows)));
        foreach (var field in fields)
        {
            group.TryReadColumn(ref reader, group.Rows.Column(field), ref values);
        }

        return group.Rows;
    }

    public void Open(ReadOnlyMemory<byte> bytes)
    {
        Failed = !GroupBatch.Is(bytes.Span);
        _rest = Failed ? default : bytes[GroupBatch.Marker.Length..];
        (_key, _fields, _weight) = (default, default, 0);
    }

    /// <summary>Goes to the next group; false at the end, or if it has <see cref="Failed"/>.</summary>
    public bool MoveNext()
    {
        if (Failed || _rest.IsEmpty)
        {
            return false;
        }

        Failed = _weight >= GroupBatch.MaxWeight || !TryReadKey() || !TryReadFields() || !TryReadBody();
        return !Failed;
    }

    private static bool Ascend(ReadOnlySpan<long> numbers, long lowest, long highest)
    {
        for (var i = 1; i < numbers.Length; i++)
        {
            if (numbers[i] <= numbers[i - 1])
            {
                return false;
            }
        }

        return numbers[0] >= lowest && numbers[^1] <= highest;
    }

    private bool TryReadKey()
    {
        if (!TryReadName(out var key))
        {
            return false;
        }

        _key = key.IsEmpty ? _key : key;
        return key.IsEmpty ? !_key.IsEmpty : BatchCheck.IsSeriesKey(key.Span);
    }

    private bool TryReadFields()
    {
        if (!TryReadName(out var fields))
        {
            return false;
        }

        if (fields.IsEmpty)
        {
            return !_fields.IsEmpty;
        }

        if (!BatchCheck.AreFields(fields.Span))
        {
            return false;
        }

        _fields = fields;
        _named.Clear();
        for (var reader = new FieldsReader(fields.Span); reader.MoveNext();)
        {
            _named.Add(new Field(_named.Count, Encoding.UTF8.GetString(reader.Name), reader.Type));
        }

        return _named.Count <= PointBatch.MaxFields && _named.DistinctBy(field => field.Name).Count() == _named.Count;
    }

    private bool TryReadName(out ReadOnlyMemory<byte> name)
    {
        var reader = new ByteReader(_rest.Span);
        var length = reader.Bytes(int.MaxValue).Length;
        name = reader.Failed ? default : Take(reader.Remaining)[^length..];
        return !reader.Failed;
    }

    /// <summary>Takes the bytes that a reader has passed, which has so many left.</summary>
    private ReadOnlyMemory<byte> Take(int remaining)
    {
        var taken = _rest[..^remaining];
        _rest = _rest[^remaining..];
        return taken;
    }

    private bool TryReadBody()
    {
        var reader = new ByteReader(_rest.Span);
        var count = reader.Count(StoredBlock.MaxRows);
        if (count == 0 || IsTooHeavy(count, (long)count * _named.Count))
        {
            return false;
        }

        PackedIntegers.Read(ref reader, Rows.Begin(count));
        if (reader.Failed || !Ascend(Rows.Times, PointBatch.EarliestNs, PointBatch.LatestNs))
        {
            return false;
        }

        Highest = 0;
        var values = 0;
        foreach (var field in _named)
        {
            if (!TryReadColumn(ref reader, Rows.Column(field), ref values))
            {
                return false;
            }
        }

        _body = Take(reader.Remaining);
        var weight = GroupBatch.WeightOf(Rows, 0, count);
        _weight += GroupBatch.GroupWeight + weight;
        return !IsTooHeavy(count, weight);

        static bool IsTooHeavy(int rows, long weight) => rows > 1 && weight > GroupBatch.MaxWeight;
    }

    /// <summary><paramref name="count"/> is the number of values: first of the column before, then of this
    /// one.</summary>
    private bool TryReadColumn(ref ByteReader reader, RowColumn column, ref int count)
    {
        var lastCount = count;
        count = reader.Count(Rows.Count);
        var isSparse = count < Rows.Count;
        if (count == 0 || (isSparse && !TryReadRows(ref reader, count)))
        {
            return false;
        }

        var encoded = reader.Rest;
        if (!TryReadValues(ref reader, column.Field.Type, count))
        {
            return false;
        }

        encoded = encoded[..^reader.Remaining];
        if (!TryReadVersions(ref reader, count, lastCount))
        {
            return false;
        }

        var hasTexts = column.Texts is not null;
        if (!hasTexts && !isSparse)
        {
            column.SetAll(0, _values.AsSpan(0, count), _versions);
            column.Encoded.Add(0, count, encoded);
            return true;
        }

        for (var i = 0; i < count; i++)
        {
            var value = hasTexts ? column.NumberOf(_texts.Text(_values[i])) : _values[i];
            column.Set(isSparse ? (int)_rows[i] : i, value, _versions[i]);
        }

        return true;
    }

    private bool TryReadRows(ref ByteReader reader, int count)
    {
        PackedIntegers.Read(ref reader, _rows.AsSpan(0, count));
        return !reader.Failed && Ascend(_rows.AsSpan(0, count), 0, Rows.Count - 1);
    }

    private bool TryReadValues(ref ByteReader reader, FieldType type, int count)
    {
        if (BlockColumn.HasTexts(reader.Rest) != (type == FieldType.Text))
        {
            return false;
        }

        _texts.Clear();
        BlockColumn.Read(ref reader, _values.AsSpan(0, count), _texts);
        return !reader.Failed && (_isChecked || AreValues(type, _values.AsSpan(0, count)));
    }

    private static bool AreFinite(ReadOnlySpan<ulong> floats)
    {
        var exponent = new Vector<ulong>(BitConverter.DoubleToUInt64Bits(double.PositiveInfinity));
        var vectors = MemoryMarshal.Cast<ulong, Vector<ulong>>(floats);
        var found = Vector<ulong>.Zero;
        foreach (var bits in vectors)
        {
            found |= Vector.Equals(bits & exponent, exponent);
        }

        var isFinite = found == Vector<ulong>.Zero;
        foreach (var bits in floats[(vectors.Length * Vector<ulong>.Count)..])
        {
            isFinite &= double.IsFinite(BitConverter.UInt64BitsToDouble(bits));
        }

        return isFinite;
    }

    private bool AreValues(FieldType type, ReadOnlySpan<ulong> values) => type switch
    {
        FieldType.Float => AreFinite(values),
        FieldType.Boolean => !values.ContainsAnyExceptInRange(0ul, 1ul),
        FieldType.Text => AreTexts(values),
        _ => true,
    };

    private bool AreTexts(ReadOnlySpan<ulong> numbers)
    {
        foreach (var number in numbers)
        {
            if (!Utf8.IsValid(_texts.Text(number)))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryReadVersions(ref ByteReader reader, int count, int lastCount)
    {
        if (reader.Bool())
        {
            return count == lastCount;
        }

        _packing.Unpack(ref reader, _versions.AsSpan(0, count));
        foreach (var version in _versions.AsSpan(0, _isChecked ? 0 : count))
        {
            Highest = Math.Max(Highest, version);
        }

        return !reader.Failed;
    }
}
