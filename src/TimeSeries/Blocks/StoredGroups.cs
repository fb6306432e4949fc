using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>A group of rows in the ordered store. Those of one series do not overlap.</summary>
/// <param name="StartNs">Its first time, which is in its keys.</param>
/// <param name="LastNs">Its last time.</param>
/// <param name="Rows">How many it has; 0 stands for no group.</param>
internal readonly record struct GroupExtent(long StartNs, long LastNs, int Rows);

/// <summary>Finds and reads groups of rows, for a flush.</summary>
internal sealed class StoredGroups(CursorPool cursors)
{
    private readonly ByteWriter _block = new();
    private readonly ColumnBuffer _texts = new();
    private readonly ulong[] _values = new ulong[StoredBlock.MaxRows];
    private readonly long[] _rows = new long[StoredBlock.MaxRows];
    private readonly VersionBlock _versions = new();
    private readonly ByteWriter _inlineVersions = new();
    private (FieldList Fields, int Rows, long Bytes) _sample;
    private int _estimates;

    /// <summary>Whether the group whose times were read last has its versions with them.</summary>
    public bool HasInlineVersions => _inlineVersions.Length > 0;

    /// <summary>The last group that begins at or before a time; none if there is none.</summary>
    public GroupExtent LastUpTo(StoredSeries series, long timeNs)
    {
        var cursor = cursors.Rent(descending: true);
        cursor.Seek(series, BlockKeys.Times, long.MinValue, timeNs);
        var extent = cursor.MoveNext() ? ExtentAt(cursor) : default;
        cursors.Return(cursor);
        return extent;
    }

    /// <summary>When the first group begins that begins after a time; null if there is none.</summary>
    public long? StartAfter(StoredSeries series, long timeNs)
    {
        var cursor = cursors.Rent(descending: false);
        cursor.Seek(series, BlockKeys.Times, timeNs + 1, long.MaxValue);
        long? start = timeNs < long.MaxValue && cursor.MoveNext() ? cursor.StartNs : null;
        cursors.Return(cursor);
        return start;
    }

    /// <summary>The groups that have rows, or room, between two times, both included; in order.</summary>
    public List<GroupExtent> Between(StoredSeries series, long fromNs, long toNs)
    {
        var found = new List<GroupExtent>();
        if (fromNs > long.MinValue && LastUpTo(series, fromNs - 1) is { Rows: > 0 } first && first.LastNs >= fromNs)
        {
            found.Add(first);
            fromNs = first.LastNs;
        }

        var cursor = cursors.Rent(descending: false);
        for (cursor.Seek(series, BlockKeys.Times, fromNs, toNs); cursor.MoveNext(); cursor.NoteEnd(found[^1].LastNs))
        {
            found.Add(ExtentAt(cursor));
        }

        cursors.Return(cursor);
        return found;
    }

    /// <summary>Estimates the size of a group, by reading a sample of those that have the same fields.</summary>
    public long BytesOf(StoredSeries series, FieldList fields, GroupExtent group)
    {
        const int groupsPerSample = 16;
        var isLikeSample = fields == _sample.Fields && int.Log2(group.Rows) == int.Log2(_sample.Rows);
        if (!isLikeSample || ++_estimates % groupsPerSample == 0)
        {
            Span<byte> key = stackalloc byte[BlockKeys.Size];
            _block.Clear();
            for (var column = 0; column <= fields.Length; column++)
            {
                BlockKeys.Write(key, series.Number, column, group.StartNs);
                _block.Raw(cursors.TryGet(series.Policy, key, _block) ? key : []);
            }

            _sample = (fields, Math.Max(1, group.Rows), _block.Length);
        }

        return _sample.Bytes * group.Rows / _sample.Rows;
    }

    /// <summary>Reads a group with all its fields, which are among these.</summary>
    public void Read(StoredSeries series, FieldList fields, GroupExtent group, RowGroup into)
    {
        ReadTimes(series, group, into);
        ReadValues(series, fields, group, into);
    }

    /// <summary>Reads its times only.</summary>
    public void ReadTimes(StoredSeries series, GroupExtent group, RowGroup into)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        BlockKeys.Write(key, series.Number, BlockKeys.Times, group.StartNs);
        _block.Clear();
        cursors.TryGet(series.Policy, key, _block);
        StoredBlock.ReadTimes(key, StoredBlock.Check(key, _block.Written), into.Begin(group.Rows), out var versions);
        _inlineVersions.Clear();
        _inlineVersions.Raw(versions);
    }

    /// <summary>Reads the rest of the group whose times were read last.</summary>
    public void ReadValues(StoredSeries series, FieldList fields, GroupExtent group, RowGroup into)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        foreach (var field in fields)
        {
            BlockKeys.Write(key, series.Number, field.Number + 1, group.StartNs);
            _block.Clear();
            if (cursors.TryGet(series.Policy, key, _block))
            {
                ReadField(key, into.Column(field), group.Rows);
            }
        }

        if (into.KeepsVersions && HasInlineVersions)
        {
            BlockKeys.Write(key, series.Number, BlockKeys.Times, group.StartNs);
            _versions.Read(key, _inlineVersions.Written, into);
        }
        else if (into.KeepsVersions)
        {
            BlockKeys.WriteVersions(key, series.Number, group.StartNs);
            _block.Clear();
            if (cursors.TryGet(series.Policy, key, _block))
            {
                _versions.Read(key, StoredBlock.Check(key, _block.Written), into);
            }
        }
    }

    private static GroupExtent ExtentAt(BlockCursor cursor)
    {
        var (count, last) = StoredBlock.ReadExtent(cursor.Key, StoredBlock.Check(cursor.Key, cursor.Value));
        return new GroupExtent(cursor.StartNs, last, count);
    }

    private void ReadField(ReadOnlySpan<byte> key, RowColumn column, int rows)
    {
        _texts.Clear();
        var (count, sparse) = StoredBlock.ReadValues(
            key, StoredBlock.Check(key, _block.Written), column.Field.Type, _values, _rows.AsSpan(0, rows), _texts);
        if (!sparse && column.Texts is null)
        {
            column.SetAll(0, _values.AsSpan(0, count), versions: []);
            column.Encoded.Add(0, count, StoredBlock.EncodedValues(StoredBlock.WithoutChecksum(_block.Written)));
            return;
        }

        for (var i = 0; i < count; i++)
        {
            column.Set(sparse ? (int)_rows[i] : i, column.Texts is null ? _values[i] : column.NumberOf(_texts.Text(_values[i])), version: 0);
        }
    }
}
