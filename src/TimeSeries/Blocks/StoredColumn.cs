using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Walks over the blocks of one field of a series in the ordered store, and unpacks those that are wanted.</summary>
internal sealed class StoredColumn : IDisposable
{
    private readonly UnpackSpace _space;
    private readonly OrderedCursor _cursor;
    private readonly ColumnBuffer _small; // the values of a block that has no summary
    private readonly FieldType _type;
    private readonly int _series;
    private readonly int _column;
    private readonly long _toNs;
    private readonly bool _descending;

    /// <param name="space">The reader's.</param>
    /// <param name="series">Its number.</param>
    /// <param name="field">One of its measurement's.</param>
    /// <param name="fromNs">The first time that is wanted: blocks that end before it come at most once.</param>
    /// <param name="toNs">The last.</param>
    /// <param name="descending">The last block first.</param>
    public StoredColumn(UnpackSpace space, int series, Field field, long fromNs, long toNs, bool descending)
    {
        (_space, _small, _cursor) = (space, space.Rent(), space.Cursors.Rent(descending));
        (_series, _column, _type, _toNs, _descending) = (series, field.Number + 1, field.Type, toNs, descending);
        Span<byte> start = stackalloc byte[BlockKeys.Size + 1];
        BlockKeys.WriteAbove(start, _series, _column, toNs);
        if (!descending)
        {
            var first = fromNs <= PointBatch.EarliestNs ? long.MinValue : StartBefore(fromNs);
            BlockKeys.Write(start, _series, _column, first);
        }

        _cursor.Seek(descending ? start : start[..BlockKeys.Size]);
    }

    /// <summary>Values of the block.</summary>
    public int Count { get; private set; }

    public long FirstNs { get; private set; }

    public long LastNs { get; private set; }

    public bool HasSummary { get; private set; }

    public BlockSummary Summary => SealedBlock.ReadSummary(_type, SealedBlock.WithoutChecksum(_cursor.Value));

    public bool MoveNext()
    {
        if (!_cursor.MoveNext() || !BlockKeys.IsOf(_cursor.Key, _series, _column) || (!_descending && BlockKeys.TimeOf(_cursor.Key) > _toNs))
        {
            return false;
        }

        var block = SealedBlock.Check(_cursor.Key, _cursor.Value);
        (Count, HasSummary) = SealedBlock.ReadHead(block);
        if (HasSummary)
        {
            (FirstNs, LastNs) = SealedBlock.ReadRange(block);
            return true;
        }

        _small.Clear();
        UnpackInto(_small);
        (FirstNs, LastNs) = (_small.Times[0], _small.Times[^1]);
        return true;
    }

    /// <summary>Puts all values of the block, in order, into a buffer, which loses what it had.</summary>
    public void Unpack(ColumnBuffer into)
    {
        into.Clear();
        if (HasSummary)
        {
            UnpackInto(into);
            return;
        }

        // Unpacked already. Reading its times again would cost another lookup in the ordered store.
        for (var i = 0; i < _small.Count; i++)
        {
            into.Add(_small, i, _type);
        }
    }

    public void Dispose()
    {
        _space.Cursors.Return(_cursor, _descending);
        _space.Return(_small);
    }

    /// <summary>When the last block begins that begins at or before a time: its end may reach behind it.</summary>
    private long StartBefore(long timeNs)
    {
        Span<byte> above = stackalloc byte[BlockKeys.Size + 1];
        BlockKeys.WriteAbove(above, _series, _column, timeNs);
        var before = _space.Cursors.Rent(descending: true);
        before.Seek(above);
        var start = before.MoveNext() && BlockKeys.IsOf(before.Key, _series, _column) ? BlockKeys.TimeOf(before.Key) : timeNs;
        _space.Cursors.Return(before, descending: true);
        return start;
    }

    private void UnpackInto(ColumnBuffer into)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        BlockKeys.Write(key, _series, BlockKeys.Times, BlockKeys.TimeOf(_cursor.Key));
        _space.TimesBlock.Clear();
        _space.Cursors.TryGet(key, _space.TimesBlock);
        var times = _space.Times;
        var count = SealedBlock.ReadTimes(key, SealedBlock.Check(key, _space.TimesBlock.Written), times);
        var (values, sparse) = SealedBlock.ReadValues(
            _cursor.Key, SealedBlock.WithoutChecksum(_cursor.Value), _type, _space.Values, _space.Rows.AsSpan(0, count),
            into);
        if (sparse)
        {
            // Rows ascend, so a time is read before its place is written over.
            for (var i = 0; i < values; i++)
            {
                times[i] = times[_space.Rows[i]];
            }
        }

        into.Add(times.AsSpan(0, values), _space.Values);
    }
}
