using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>fill(): gives a row to each interval without points, from the first that is asked for to the last.</summary>
/// <param name="fill">With what.</param>
/// <param name="type">Of the values.</param>
/// <param name="descending">The latest comes first.</param>
/// <param name="budget">Limits how many there may be.</param>
internal readonly struct Filling(Fill fill, DataType type, bool descending, Budget budget)
{
    /// <param name="rows">One series' windows in the direction of the query; none at all stay none.</param>
    /// <param name="windows">All that are asked for.</param>
    /// <param name="wanted">Other rows may be left out.</param>
    public RowTable Apply(RowTable rows, Windows windows, WantedRows wanted)
    {
        if (rows.Count == 0 || fill.Kind == FillKind.None || (wanted.OnlyValues && fill.Kind == FillKind.Null))
        {
            return rows;
        }

        var filled = rows.Like();
        var number = fill.Value is null ? default : Number(fill.Value, type);
        var (time, last) = Bounds(rows, windows, wanted.OnlyValues);
        var (next, intervals) = (0, 0);
        if (wanted.Skipped > 0)
        {
            time = long.CreateSaturating(time + ((Int128)wanted.Skipped * (descending ? -1 : 1) * windows.Interval));
            while (next < rows.Count && (descending ? rows.Times[next] > time : rows.Times[next] < time))
            {
                next++;
            }
        }

        var most = wanted.Count > 0 ? wanted.Count - wanted.Skipped : long.MaxValue;
        while (filled.Count < most && (next < rows.Count || !IsPast(time, last)))
        {
            budget.CheckBuckets(intervals++);
            if (next < rows.Count && (descending ? rows.Times[next] >= time : rows.Times[next] <= time))
            {
                filled.Add(rows.Times[next], rows[next]);
                next++;
            }
            else
            {
                var before = next - 1;
                var value = fill.Kind switch
                {
                    FillKind.Number => number,
                    FillKind.Previous when before >= 0 => rows[before][0],
                    FillKind.Linear when before >= 0 && next < rows.Count =>
                        Between(rows, before, next, time, windows.Interval),
                    _ => default,
                };
                if (!value.IsNull || !wanted.OnlyValues)
                {
                    filled.Add(time, value);
                }
            }

            time = windows.Next(time, descending);
        }

        return filled;
    }

    /// <summary>The starts of the first and the last interval to fill, in the direction of the query.</summary>
    private (long First, long Last) Bounds(RowTable rows, Windows windows, bool onlyValues)
    {
        var earliest = windows.From <= TimeRange.Earliest ? TimeRange.Earliest : windows.At(windows.From).Start;
        var latest = windows.At(windows.To).Start;
        var (first, last) = descending ? (latest, earliest) : (earliest, latest);
        var beginsAtPoints = first == TimeRange.Earliest || (onlyValues && fill.Kind != FillKind.Number);
        var endsAtPoints = onlyValues && fill.Kind == FillKind.Linear;
        return (beginsAtPoints ? windows.At(rows.Times[0]).Start : first, endsAtPoints ? rows.Times[^1] : last);
    }

    private bool IsPast(long time, long last) => descending ? time < last || last == TimeRange.Earliest : time > last;

    /// <summary>The number as a value of a type; of texts and booleans the empty one, for they are no numbers.</summary>
    private static Cell Number(Expression value, DataType type) => type switch
    {
        DataType.String => Cell.Of(""),
        DataType.Boolean => Cell.Of(false),
        _ => Typing.Cast(Folding.Constant(value)!.Value, type),
    };

    private static Cell Between(RowTable rows, int before, int next, long time, long interval)
    {
        var (left, right) = (rows[before][0], rows[next][0]);
        if (!left.IsNumber || !right.IsNumber)
        {
            return default;
        }

        // Counted in whole intervals, also where a change of the clock makes one shorter.
        double Steps(long to) => Math.Round((double)((Int128)to - rows.Times[before]) / interval);
        var value = ((right.Number - left.Number) / Steps(rows.Times[next]) * Steps(time)) + left.Number;
        return left.Kind switch
        {
            CellKind.Float => Cell.Of(value),
            CellKind.Integer => Cell.Of((long)value),
            _ => Cell.Of((ulong)value),
        };
    }
}
