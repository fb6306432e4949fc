using Trefoil.Primitives;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>A group of rows in the ordered store. Those of one series do not overlap.</summary>
/// <param name="StartNs">Its first time, which is in its keys.</param>
/// <param name="LastNs">Its last time.</param>
/// <param name="Rows">How many it has; 0 stands for no group.</param>
internal readonly record struct GroupExtent(long StartNs, long LastNs, int Rows);

/// <summary>Finds and reads groups of rows, for who seals.</summary>
internal sealed class StoredGroups(CursorPool cursors)
{
    private readonly ByteWriter _block = new();
    private readonly ColumnBuffer _texts = new();
    private readonly ulong[] _values = new ulong[SealedBlock.MaxRows];
    private readonly long[] _rows = new long[SealedBlock.MaxRows];
    private readonly VersionBlock _versions = new();

    /// <summary>The last group that begins at or before a time; none if there is none.</summary>
    public GroupExtent LastUpTo(int series, long timeNs)
    {
        Span<byte> above = stackalloc byte[BlockKeys.Size + 1];
        BlockKeys.WriteAbove(above, series, BlockKeys.Times, timeNs);
        var cursor = cursors.Rent(descending: true);
        cursor.Seek(above);
        var extent = cursor.MoveNext() && BlockKeys.IsOf(cursor.Key, series, BlockKeys.Times) ? ExtentAt(cursor) : default;
        cursors.Return(cursor, descending: true);
        return extent;
    }

    /// <summary>When the first group begins that begins after a time; null if there is none.</summary>
    public long? StartAfter(int series, long timeNs)
    {
        Span<byte> above = stackalloc byte[BlockKeys.Size + 1];
        BlockKeys.WriteAbove(above, series, BlockKeys.Times, timeNs);
        var cursor = cursors.Rent(descending: false);
        cursor.Seek(above);
        long? start = cursor.MoveNext() && BlockKeys.IsOf(cursor.Key, series, BlockKeys.Times) ? BlockKeys.TimeOf(cursor.Key) : null;
        cursors.Return(cursor, descending: false);
        return start;
    }

    /// <summary>The groups that have rows, or room, between two times, both included; in order.</summary>
    public List<GroupExtent> Between(int series, long fromNs, long toNs)
    {
        var found = new List<GroupExtent>();
        if (LastUpTo(series, fromNs) is { Rows: > 0 } first && first.LastNs >= fromNs)
        {
            found.Add(first);
        }

        Span<byte> above = stackalloc byte[BlockKeys.Size + 1];
        BlockKeys.WriteAbove(above, series, BlockKeys.Times, fromNs);
        var cursor = cursors.Rent(descending: false);
        cursor.Seek(above);
        while (cursor.MoveNext() && BlockKeys.IsOf(cursor.Key, series, BlockKeys.Times) && BlockKeys.TimeOf(cursor.Key) <= toNs)
        {
            found.Add(ExtentAt(cursor));
        }

        cursors.Return(cursor, descending: false);
        return found;
    }

    /// <summary>Reads a group with all its fields, which are among these.</summary>
    public void Read(int series, Field[] fields, GroupExtent group, RowGroup into)
    {
        ReadTimes(series, group, into);
        ReadValues(series, fields, group, into);
    }

    /// <summary>Reads its times only.</summary>
    public void ReadTimes(int series, GroupExtent group, RowGroup into)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        BlockKeys.Write(key, series, BlockKeys.Times, group.StartNs);
        _block.Clear();
        cursors.TryGet(key, _block);
        SealedBlock.ReadTimes(key, SealedBlock.Check(key, _block.Written), into.Begin(group.Rows));
    }

    /// <summary>Reads the rest, after the times.</summary>
    public void ReadValues(int series, Field[] fields, GroupExtent group, RowGroup into)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        foreach (var field in fields)
        {
            BlockKeys.Write(key, series, field.Number + 1, group.StartNs);
            _block.Clear();
            if (cursors.TryGet(key, _block))
            {
                ReadField(key, into.Column(field), group.Rows);
            }
        }

        if (into.KeepsVersions)
        {
            BlockKeys.WriteVersions(key, series, group.StartNs);
            _block.Clear();
            if (cursors.TryGet(key, _block))
            {
                _versions.Read(key, _block.Written, into);
            }
        }
    }

    private static GroupExtent ExtentAt(OrderedCursor cursor)
    {
        var (count, last) = SealedBlock.ReadExtent(cursor.Key, SealedBlock.Check(cursor.Key, cursor.Value));
        return new GroupExtent(BlockKeys.TimeOf(cursor.Key), last, count);
    }

    private void ReadField(ReadOnlySpan<byte> key, RowColumn column, int rows)
    {
        _texts.Clear();
        var (count, sparse) = SealedBlock.ReadValues(
            key, SealedBlock.Check(key, _block.Written), column.Field.Type, _values, _rows.AsSpan(0, rows), _texts);
        for (var i = 0; i < count; i++)
        {
            column.Set(sparse ? (int)_rows[i] : i, column.Texts is null ? _values[i] : column.NumberOf(_texts.Text(_values[i])), version: 0);
        }
    }
}
