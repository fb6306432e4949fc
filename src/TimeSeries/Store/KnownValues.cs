using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Takes the values out of copied groups that the store has already, or has newer ones for.</summary>
/// <remarks>
/// The rule is that of <see cref="LatePoints"/>. A copy brings a series in the order of time, often to a node that has
/// its latest points. So the gap before those is remembered, and groups that fall into it need no look.
/// </remarks>
internal sealed class KnownValues(Catalog catalog)
{
    private (int Number, ulong Since) _series; // of the last group
    private (long FromNs, long ToNs)? _gap;

    /// <summary>What is left of the rows is added to the series next.</summary>
    public void RemoveFrom(RowGroup rows, Series series, Lazy<SeriesRows> stored)
    {
        ref var front = ref catalog.FrontOf(series);
        var (first, last) = (rows.Times[0], rows.Times[^1]);
        var (isContinued, gap) = ((series.Number, series.Since) == _series, _gap);
        (_series, _gap) = ((series.Number, series.Since), null);
        if (!front.KnowsLast)
        {
            front.Know(stored.Value.LastFlushedNs(series));
        }

        if (first > front.LastNs)
        {
            return;
        }

        if (isContinued && !front.HadLatePoint && gap is var (from, to) && first >= from && last <= to)
        {
            _gap = (last + 1, to);
            return;
        }

        var overlaps = false;
        foreach (var known in stored.Value.Read(series, first, last))
        {
            overlaps = true;
            RemoveFrom(rows, known);
        }

        if (isContinued && !overlaps)
        {
            var after = stored.Value.Read(series, last + 1, long.MaxValue);
            _gap = (last + 1, after.Select(known => known.Rows.Times[known.Start] - 1).FirstOrDefault(front.LastNs));
            front.HadLatePoint = false;
        }
    }

    private static void RemoveFrom(RowGroup rows, RowSlice known)
    {
        var current =
            known.Rows.Columns.Where(column => !column.Field.IsReplaced).ToDictionary(column => column.Field.Name);
        foreach (var column in rows.Columns)
        {
            if (current.TryGetValue(column.Field.Name, out var knownColumn))
            {
                RemoveFrom(rows, column, known, knownColumn);
            }
        }
    }

    private static void RemoveFrom(RowGroup rows, RowColumn column, RowSlice known, RowColumn knownColumn)
    {
        var times = rows.Times;
        var row = rows.FirstAt(0, known.Rows.Times[known.Start]);
        for (var at = known.Start; at < known.End; at++)
        {
            var time = known.Rows.Times[at];
            while (row < times.Length && times[row] < time)
            {
                row++;
            }

            var isContested = row < times.Length && times[row] == time && column.Has(row) && knownColumn.Has(at);
            if (isContested && !Wins(column, row, knownColumn, at))
            {
                column.Remove(row);
            }
        }
    }

    private static bool Wins(RowColumn column, int row, RowColumn known, int at)
    {
        if (column.VersionAt(row) != known.VersionAt(at))
        {
            return column.VersionAt(row) > known.VersionAt(at);
        }

        return column.Texts is { } texts
            ? texts[(int)column.Values[row]].SequenceCompareTo(known.Texts![(int)known.Values[at]]) > 0
            : column.Values[row] > known.Values[at];
    }
}
