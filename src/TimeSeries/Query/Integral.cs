using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>The area under the line through the points, of each window.</summary>
internal static class Integral
{
    public static RowTable Compute(Expression.Call call, RowTable rows, Windows windows, bool descending)
    {
        var result = rows.Like();
        var unit = call.Arguments.Count == 2 ? (double)((Expression.Duration)call.Arguments[1]).Ns : 1_000_000_000;
        var (sum, time, value, start, end) = (0.0, 0L, 0.0, 0L, 0L);
        for (var i = 0; i < rows.Count; i++)
        {
            var (nextTime, next) = (rows.Times[i], rows[i][0].Number);
            if (i == 0)
            {
                (start, end) = Window(windows, nextTime, descending);
            }
            else if (nextTime != time)
            {
                if (windows.HasInterval && (descending ? nextTime <= end : nextTime >= end))
                {
                    // The line crosses the border of the window: the part up to it belongs to this one.
                    var border = value + ((next - value) / (nextTime - time) * (end - time));
                    sum += time == end ? 0 : 0.5 * (border + value) * ((end - time) / unit);
                    result.Add(start, Cell.Of(sum));
                    (value, time, sum) = time == end ? (value, time, 0) : (border, end, 0);
                    (start, end) = Window(windows, nextTime, descending);
                }

                sum += 0.5 * (next + value) * ((nextTime - time) / unit);
            }

            (time, value) = (nextTime, next);
        }

        if (rows.Count > 0 && time != start)
        {
            result.Add(start, Cell.Of(sum));
        }

        return result;
    }

    private static (long Start, long End) Window(Windows windows, long time, bool descending)
    {
        if (!windows.HasInterval)
        {
            return (windows.From == TimeRange.Earliest ? 0 : windows.From, 0);
        }

        var (start, end) = windows.At(time);
        return descending ? (end, start) : (start, end);
    }
}
