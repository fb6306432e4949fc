using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Walks over the blocks of one field of a series in the ordered store, and unpacks those that are wanted.</summary>
internal sealed class StoredColumn : IDisposable
{
    private readonly UnpackSpace _space;
    private readonly BlockCursor _cursor;
    private readonly ColumnBuffer _small; // the values of a block that has no summary
    private readonly FieldType _type;
    private readonly StoredSeries _series;
    private readonly int _column;

    /// <param name="space">The reader's.</param>
    /// <param name="series">Whose blocks they are.</param>
    /// <param name="field">One of its measurement's.</param>
    /// <param name="fromNs">The first time that is wanted: blocks that end before it come at most once.</param>
    /// <param name="toNs">The last.</param>
    /// <param name="descending">The last block first.</param>
    public StoredColumn(UnpackSpace space, StoredSeries series, Field field, long fromNs, long toNs, bool descending)
    {
        (_space, _small, _cursor) = (space, space.Rent(), space.Cursors.Rent(descending));
        (_series, _column, _type) = (series, field.Number + 1, field.Type);
        var isFromStart = descending || fromNs <= Math.Max(series.FirstNs, PointBatch.EarliestNs);
        _cursor.Seek(series, _column, isFromStart ? long.MinValue : StartBefore(fromNs), toNs);
    }

    /// <summary>Values of the block.</summary>
    public int Count { get; private set; }

    public long FirstNs { get; private set; }

    public long LastNs { get; private set; } = long.MinValue;

    public bool HasSummary { get; private set; }

    public BlockSummary Summary => StoredBlock.ReadSummary(_type, StoredBlock.WithoutChecksum(_cursor.Value));

    public bool MoveNext()
    {
        _cursor.NoteEnd(LastNs);
        if (!_cursor.MoveNext())
        {
            return false;
        }

        var block = StoredBlock.Check(_cursor.Key, _cursor.Value);
        (Count, HasSummary) = StoredBlock.ReadHead(block);
        if (HasSummary)
        {
            (FirstNs, LastNs) = StoredBlock.ReadRange(block);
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
        _space.Cursors.Return(_cursor);
        _space.Return(_small);
    }

    /// <summary>When the last block begins that begins at or before a time: its end may reach behind it.</summary>
    private long StartBefore(long timeNs)
    {
        var before = _space.Cursors.Rent(descending: true);
        before.Seek(_series, _column, long.MinValue, timeNs);
        var start = before.MoveNext() ? before.StartNs : timeNs;
        _space.Cursors.Return(before);
        return start;
    }

    private void UnpackInto(ColumnBuffer into)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        BlockKeys.Write(key, _series.Number, BlockKeys.Times, _cursor.StartNs);
        _space.TimesBlock.Clear();
        _space.Cursors.TryGet(_series.Policy, key, _space.TimesBlock);
        var times = _space.Times;
        var count = StoredBlock.ReadTimes(key, StoredBlock.Check(key, _space.TimesBlock.Written), times, out _);
        var (values, sparse) = StoredBlock.ReadValues(
            _cursor.Key, StoredBlock.WithoutChecksum(_cursor.Value), _type, _space.Values, _space.Rows.AsSpan(0, count),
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
