using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Fills a <see cref="GroupBatch"/>. Reused with <see cref="Clear"/>.</summary>
internal sealed class GroupBatchWriter
{
    private readonly ByteWriter _bytes = new();
    private readonly ByteWriter _fields = new();
    private readonly ByteWriter _lastKey = new();
    private readonly ByteWriter _lastFields = new();
    private readonly List<RowColumn> _columns = [];
    private readonly long[] _scratch = new long[StoredBlock.MaxRows];
    private readonly long[] _rows = new long[StoredBlock.MaxRows];
    private readonly ulong[] _values = new ulong[StoredBlock.MaxRows];
    private readonly VersionBlock _packing = new();
    private ulong[] _versions = new ulong[StoredBlock.MaxRows];
    private ulong[] _lastVersions = new ulong[StoredBlock.MaxRows];
    private long _weight;

    /// <summary>Empty until there is a group.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes.Written;

    public bool IsFull => _weight >= GroupBatch.MaxWeight;

    /// <summary>The number of values that <see cref="Add"/> took.</summary>
    public long Values { get; private set; }

    /// <summary>The highest of their versions.</summary>
    public ulong Highest { get; private set; }

    public void Clear()
    {
        _bytes.Clear();
        _lastKey.Clear();
        _lastFields.Clear();
        (_weight, Values, Highest) = (0, 0, 0);
    }

    /// <summary>Adds as many rows as one group takes, at least one. Returns the first row that is left.</summary>
    public int Add(ReadOnlySpan<byte> key, RowGroup rows, int start, int end)
    {
        end = Math.Min(end, start + StoredBlock.MaxRows);
        while (end - start > 1 && GroupBatch.WeightOf(rows, start, end) > GroupBatch.MaxWeight)
        {
            end = start + ((end - start) / 2);
        }

        ChooseColumns(rows, start, end);
        if (_columns.Count == 0)
        {
            return end;
        }

        WriteNames(key, _fields.Written);
        _bytes.Varint((ulong)(end - start));
        rows.Times[start..end].CopyTo(_scratch);
        PackedIntegers.Write(_bytes, _scratch.AsSpan(0, end - start));
        var lastCount = 0;
        foreach (var column in _columns)
        {
            lastCount = WriteColumn(column, start, end, lastCount);
        }

        _weight += GroupBatch.GroupWeight + GroupBatch.WeightOf(rows, start, end);
        return end;
    }

    /// <summary>Adds the current group of another batch as it is there.</summary>
    public void Copy(GroupBatchReader group)
    {
        WriteNames(group.Key, group.Fields);
        _bytes.Raw(group.Body);
        _weight += GroupBatch.GroupWeight + GroupBatch.WeightOf(group.Rows, 0, group.Rows.Count);
    }

    private void ChooseColumns(RowGroup rows, int start, int end)
    {
        _columns.Clear();
        _fields.Clear();
        foreach (var column in rows.Columns)
        {
            if (!column.Field.IsReplaced && column.CountIn(start, end) > 0)
            {
                _columns.Add(column);
                column.Field.Write(_fields);
            }
        }
    }

    private void WriteNames(ReadOnlySpan<byte> key, ReadOnlySpan<byte> fields)
    {
        _bytes.Raw(_bytes.Length == 0 ? GroupBatch.Marker : []);
        WriteIfNew(key, _lastKey);
        WriteIfNew(fields, _lastFields);
    }

    private void WriteIfNew(ReadOnlySpan<byte> name, ByteWriter last)
    {
        _bytes.Bytes(name.SequenceEqual(last.Written) ? [] : name);
        last.Clear();
        last.Raw(name);
    }

    /// <summary>Returns the number of values. <paramref name="lastCount"/> is that of the column before.</summary>
    private int WriteColumn(RowColumn column, int start, int end, int lastCount)
    {
        var count = Gather(column, start, end);
        _bytes.Varint((ulong)count);
        if (count < end - start)
        {
            PackedIntegers.Write(_bytes, _rows.AsSpan(0, count));
        }

        var encoded = column.Encoded.Find(start, end);
        BlockColumn.Write(_bytes, column.Field.Type, _values.AsSpan(0, count), column.Texts, _scratch, encoded);
        var repeatsVersions = _versions.AsSpan(0, count).SequenceEqual(_lastVersions.AsSpan(0, lastCount));
        _bytes.Bool(repeatsVersions);
        if (!repeatsVersions)
        {
            _packing.Pack(_bytes, _versions.AsSpan(0, count));
            foreach (var version in _versions.AsSpan(0, count))
            {
                Highest = Math.Max(Highest, version);
            }
        }

        (_versions, _lastVersions) = (_lastVersions, _versions);
        Values += count;
        return count;
    }

    /// <summary>Collects the values and their versions, and their rows unless all have one. Returns how many.</summary>
    private int Gather(RowColumn column, int start, int end)
    {
        if (column.CountIn(start, end) == end - start && !column.Versions.IsEmpty)
        {
            column.Values[start..end].CopyTo(_values);
            column.Versions[start..end].CopyTo(_versions);
            return end - start;
        }

        var count = 0;
        for (var row = start; row < end; row++)
        {
            if (column.Has(row))
            {
                (_rows[count], _values[count], _versions[count]) =
                    (row - start, column.Values[row], column.VersionAt(row));
                count++;
            }
        }

        return count;
    }
}
