using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Counts the intervals in which one series has points, so that a read can stop after the first.</summary>
internal sealed class WindowQuota(Windows windows, long most)
{
    private (long Start, long End) _window;
    private long _count;

    /// <summary>Null if all intervals are wanted.</summary>
    public static WindowQuota? Of(PointRead read) => read.MaxWindows > 0 ? new(read.Windows, read.MaxWindows) : null;

    /// <summary>Whether a point is in one of the first intervals. Times come in the direction of the query.</summary>
    public bool Admits(long time)
    {
        if (!IsInWindow(time))
        {
            var window = windows.At(time);
            _count += _count == 0 || window.Start != _window.Start ? 1 : 0;
            _window = window;
        }

        return _count <= most;
    }

    /// <summary>The time of the column's first point that is not admitted; null if all are.</summary>
    public long? FirstBeyond(ColumnCursor column, bool descending, CancellationToken stop)
    {
        while (column.MoveNext())
        {
            stop.ThrowIfCancellationRequested();
            var (first, last) = descending
                ? (column.LastTimeNs, column.FirstTimeNs)
                : (column.FirstTimeNs, column.LastTimeNs);
            if (!Admits(first))
            {
                return first;
            }

            // A block within one interval is not unpacked.
            var times = IsInWindow(last) ? [] : column.Times;
            for (var i = 0; i < times.Length; i++)
            {
                var time = descending ? times[^(i + 1)] : times[i];
                if (!Admits(time))
                {
                    return time;
                }
            }
        }

        return null;
    }

    private bool IsInWindow(long time) => time >= _window.Start && time < _window.End;
}
