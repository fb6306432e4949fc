using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Turns the chains of series into groups of rows in the ordered store, which never overlap: what comes late is united with what is there.</summary>
/// <remarks>
/// Rows behind all others become groups of their own. A last group that is no larger than they are is taken up by them, as a binary counter
/// carries: a series that gets few rows per flush has groups that grow, each row written about log2(<see cref="StoredBlock.MaxRows"/>) times, and none waits for others.
/// </remarks>
internal sealed class SeriesFlusher(CursorPool cursors, GroupWriter writer)
{
    private readonly StoredGroups _groups = new(cursors);
    private readonly MemtableRows _chain = new(writer.KeepsVersions);
    private readonly RowGroup _old = new(writer.KeepsVersions);
    private readonly RowUnion _union = new();
    private RowGroup _united = new(writer.KeepsVersions);

    public void Flush(Memtable memtable, RowChain chain, ulong lsn)
    {
        var series = chain.Series;
        _chain.Load(memtable, chain, lsn);
        var last = series.LastGroup ?? _groups.LastUpTo(Searched(series), long.MaxValue);
        if (_chain.Deleted.Count == 0 && (last.Rows == 0 || _chain.Rows.Times[0] > last.LastNs))
        {
            Append(series, last);
        }
        else
        {
            series.LastGroup = null;
            Rewrite(series);
        }

        writer.Rest();
    }

    /// <summary>Takes everything away that a series has.</summary>
    public void Drop(Series series)
    {
        foreach (var group in _groups.Between(Searched(series), long.MinValue, long.MaxValue))
        {
            Remove(series, group, BlockChanges.DeletedWorth);
        }
    }

    /// <summary>Takes the groups away that end before a time; true if none is left.</summary>
    public bool Sweep(Series series, long cutoffNs)
    {
        foreach (var group in _groups.Between(Searched(series), long.MinValue, cutoffNs))
        {
            if (group.LastNs >= cutoffNs)
            {
                return false;
            }

            Remove(series, group, BlockChanges.ExpiredWorth);
            series.LastGroup = null;
        }

        return _groups.StartAfter(Searched(series), cutoffNs) is null;
    }

    /// <summary>Bounds from the cold index lack the points that came later, or that an interrupted flush has stored.</summary>
    private static StoredSeries Searched(Series series) =>
        series.IsInColdIndex ? new(series.Number, series.Measurement.Policy.Number) : series.Stored;

    private void Remove(Series series, GroupExtent group, int worth)
    {
        NoteRemoval(series, group, worth);
        writer.Delete(series.Stored, series.Measurement.ByNumber.Length, group.StartNs);
        writer.Rest();
    }

    private void NoteRemoval(Series series, GroupExtent group, int worth) => writer.Changes.NoteRemoval(
        series.Stored, group.StartNs, worth * _groups.BytesOf(series.Stored, series.Measurement.ByNumber, group));

    private void Append(Series series, GroupExtent last)
    {
        bool IsTakenUp(int rows) => rows > 0 && rows < StoredBlock.LargeRows && rows <= _chain.Rows.Count;
        int before = series.RowsBeforeLast;
        while (IsTakenUp(last.Rows))
        {
            _groups.Read(series.Stored, series.Measurement.ByNumber, last, _old);
            if (_old.TextBytes(0, _old.Count) + _chain.Rows.TextBytes(0, _chain.Rows.Count) > StoredBlock.MaxTextBytes)
            {
                break;
            }

            Unite(0, _chain.Rows.Count);
            _united = _chain.Exchange(_united);
            writer.Delete(series.Stored, series.Measurement.ByNumber.Length, last.StartNs, _groups.HasInlineVersions);

            // Looking for a group costs as much as reading one. Of one that stays, only the size is needed.
            last = last.StartNs == long.MinValue ? default
                : before >= 0 && !IsTakenUp(before) ? new GroupExtent(0, 0, before)
                : _groups.LastUpTo(Searched(series), last.StartNs - 1);
            before = -1;
        }

        var rows = _chain.Rows;
        for (int start = 0, end; start < rows.Count; start = end)
        {
            end = rows.NextBound(start, Math.Min(start + StoredBlock.MaxRows, rows.Count));
            before = last.Rows;
            last = Put(series, rows, start, end);
        }

        series.LastGroup = last;
        series.RowsBeforeLast = (short)before;
    }

    private void Rewrite(Series series)
    {
        var rows = _chain.Rows;
        var from = _chain.Deleted.Select(range => range.FromNs).Append(rows.Count > 0 ? rows.Times[0] : long.MaxValue).Min();
        var to = _chain.Deleted.Select(range => range.ToNs).Append(rows.Count > 0 ? rows.Times[^1] : long.MinValue).Max();
        var next = 0; // row of the chain
        foreach (var group in _groups.Between(Searched(series), from, to))
        {
            var before = rows.FirstAt(next, group.StartNs);
            var behind = rows.FirstAfter(before, group.LastNs);
            var losesRows = _chain.Deleted.Exists(range => range.FromNs <= group.LastNs && range.ToNs >= group.StartNs);
            if (losesRows)
            {
                NoteRemoval(series, group, BlockChanges.DeletedWorth);
            }

            if (behind == before && !losesRows)
            {
                PutEvenly(series, rows, next, before);
            }
            else
            {
                _groups.Read(series.Stored, series.Measurement.ByNumber, group, _old);
                Unite(next, behind);
                writer.Delete(
                    series.Stored, series.Measurement.ByNumber.Length, group.StartNs, _groups.HasInlineVersions);
                PutEvenly(series, _united, 0, _united.Count);
            }

            next = behind;
            writer.Rest();
        }

        PutEvenly(series, rows, next, rows.Count);
    }

    /// <summary>A large group that came compressed keeps its bounds, and so its bytes.</summary>
    private void PutEvenly(Series series, RowGroup rows, int start, int end)
    {
        while (start < end)
        {
            var count = rows.NextBound(start, end) - start;
            var groups = (count + StoredBlock.MaxRows - 1) / StoredBlock.MaxRows;
            var next = start + (count / groups);
            Put(series, rows, start, next);
            start = next;
        }
    }

    /// <summary>Writes rows as a group, or as several if their texts are long; returns the last.</summary>
    private GroupExtent Put(Series series, RowGroup rows, int start, int end)
    {
        if (end - start > 1 && rows.TextBytes(start, end) > StoredBlock.MaxTextBytes)
        {
            var middle = start + ((end - start) / 2);
            Put(series, rows, start, middle);
            return Put(series, rows, middle, end);
        }

        writer.Put(series.Stored, rows, start, end);
        return new GroupExtent(rows.Times[start], rows.Times[end - 1], end - start);
    }

    /// <summary>Rows of the chain over the old group, into <see cref="_united"/>.</summary>
    private void Unite(int start, int end) => _union.Unite(_old, _chain.Deleted, _chain.Rows, start, end, _united);
}
