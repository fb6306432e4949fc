using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Functions that go from point to point in the direction of the query: each row comes of a point and those before it.</summary>
internal static class StreamFunctions
{
    /// <param name="call">The function with its arguments.</param>
    /// <param name="rows">Points in the query's direction; those that are null are passed over.</param>
    /// <param name="intervalNs">Of GROUP BY time(), which a derivative is per; 0 without it.</param>
    /// <param name="descending">The latest comes first.</param>
    public static RowTable Compute(Expression.Call call, RowTable rows, long intervalNs, bool descending)
    {
        var result = rows.Like();
        var unit = call.Arguments.Count == 2 && call.Arguments[1] is Expression.Duration duration ? duration.Ns : 0;
        switch (call.Name)
        {
            case "cumulative_sum":
                Sum(rows, result);
                break;
            case "moving_average":
                Average(rows, ((Expression.Integer)call.Arguments[1]).Value, result);
                break;
            case var name when Indicators.Has(name):
                Indicators.Compute(call, rows, result);
                break;
            case "elapsed":
                Pairs(rows, skipSameTime: false, (_, _, elapsed) => Cell.Of(elapsed / (unit > 0 ? unit : 1)), result);
                break;
            case "difference" or "non_negative_difference":
                var onlyRises = call.Name[0] == 'n';
                Pairs(rows, skipSameTime: true, (before, now, _) => Difference(before, now, onlyRises), result);
                break;
            default:
                unit = unit > 0 ? unit : intervalNs > 0 ? intervalNs : 1_000_000_000;
                var onlyPositive = call.Name[0] == 'n';
                Pairs(
                    rows,
                    skipSameTime: true,
                    (before, now, elapsed) => Difference(before, now, onlyPositive) is { IsNull: false } difference
                        ? Cell.Of(difference.Number / ((double)(descending ? -elapsed : elapsed) / unit))
                        : default,
                    result);
                break;
        }

        return result;
    }

    private static Cell Difference(Cell before, Cell now, bool onlyRises)
    {
        var difference = Arithmetic.Compute(Operator.Subtract, now, before, floatDivision: true);
        return onlyRises && now.CompareTo(before) < 0 ? default : difference;
    }

    /// <summary>Each point with the one before it. Where the function has no answer there is no row.</summary>
    private static void Pairs(RowTable rows, bool skipSameTime, Func<Cell, Cell, long, Cell> function, RowTable result)
    {
        var before = -1;
        for (var i = 0; i < rows.Count; i++)
        {
            if (rows[i][0].IsNull || (skipSameTime && before >= 0 && rows.Times[i] == rows.Times[before]))
            {
                continue;
            }

            if (before >= 0 && function(rows[before][0], rows[i][0], rows.Times[i] - rows.Times[before]) is { IsNull: false } value)
            {
                result.Add(rows.Times[i], value);
            }

            before = i;
        }
    }

    private static void Sum(RowTable rows, RowTable result)
    {
        Cell sum = default;
        for (var i = 0; i < rows.Count; i++)
        {
            if (!rows[i][0].IsNull)
            {
                sum = sum.IsNull ? rows[i][0] : Arithmetic.Compute(Operator.Add, sum, rows[i][0], floatDivision: true);
                result.Add(rows.Times[i], sum);
            }
        }
    }

    private static void Average(RowTable rows, long count, RowTable result)
    {
        var last = new Queue<double>();
        var sum = 0.0;
        for (var i = 0; i < rows.Count; i++)
        {
            if (rows[i][0].IsNull)
            {
                continue;
            }

            sum -= last.Count == count ? last.Dequeue() : 0;
            sum += rows[i][0].Number;
            last.Enqueue(rows[i][0].Number);
            if (last.Count == count)
            {
                result.Add(rows.Times[i], Cell.Of(sum / count));
            }
        }
    }
}
