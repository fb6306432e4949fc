using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Functions of all points of a window. The first cell of a row is the value; the others show the rest of a point that is chosen.</summary>
internal static class WindowFunctions
{
    private const int MostOnStack = 1024;

    private static readonly Comparer<Cell> CellOrder = Comparer<Cell>.Create((left, right) => left.CompareTo(right));

    /// <summary>Computes one window and adds what it comes to: one row, none, or for distinct, top and bottom some.</summary>
    /// <param name="name">The function.</param>
    /// <param name="argument">Its number: which percentile, how many; 0 if it has none.</param>
    /// <param name="rows">Points, none of them null.</param>
    /// <param name="start">The first row of the window.</param>
    /// <param name="end">The first row after it.</param>
    /// <param name="windowStart">Its time, for what is no point's.</param>
    /// <param name="result">Where the answer goes.</param>
    public static void Compute(string name, double argument, RowTable rows, int start, int end, long windowStart, RowTable result)
    {
        switch (name)
        {
            case "first" or "last" or "min" or "max":
                var chosen = Choose(name, rows, start, end);
                result.Add(rows.Times[chosen], rows[chosen]);
                break;
            case "percentile":
                var index = (int)Math.Floor(((end - start) * argument / 100) + 0.5) - 1;
                if (index >= 0 && index < end - start)
                {
                    var ranked = Ranked(rows, start, end, index, index).Low;
                    result.Add(rows.Times[ranked], rows[ranked]);
                }

                break;
            case "top" or "bottom":
                Top(name == "top", (int)Math.Min(argument, end - start), rows, start, end, result);
                break;
            case "distinct":
                Distinct(rows, start, end, windowStart, result);
                break;
            default:
                result.Add(windowStart, Aggregate(name, rows, start, end));
                break;
        }
    }

    private static void Distinct(RowTable rows, int start, int end, long windowStart, RowTable result)
    {
        var seen = new HashSet<Cell>();
        var byTime = Enumerable.Range(start, end - start).OrderBy(row => rows.Times[row]);
        foreach (var row in byTime.ThenBy(row => rows[row][0], CellOrder))
        {
            if (seen.Add(rows[row][0]))
            {
                result.Add(windowStart, rows[row][0]);
            }
        }
    }

    /// <summary>Of points that are as good as each other the earlier wins, and of those of one time the greater.</summary>
    private static int Choose(string name, RowTable rows, int start, int end)
    {
        var best = start;
        for (var i = start + 1; i < end; i++)
        {
            var time = rows.Times[i].CompareTo(rows.Times[best]);
            var value = rows[i][0].CompareTo(rows[best][0]);
            var isBetter = name switch
            {
                "first" => time < 0 || (time == 0 && value > 0),
                "last" => time > 0 || (time == 0 && value > 0),
                "min" => value < 0 || (value == 0 && time < 0),
                _ => value > 0 || (value == 0 && time < 0),
            };
            best = isBetter ? i : best;
        }

        return best;
    }

    private static void Top(bool highest, int count, RowTable rows, int start, int end, RowTable result)
    {
        var byValue = Enumerable.Range(start, end - start);
        byValue = highest ? byValue.OrderByDescending(row => rows[row][0], CellOrder) : byValue.OrderBy(row => rows[row][0], CellOrder);
        foreach (var row in ((IOrderedEnumerable<int>)byValue).ThenBy(row => rows.Times[row]).Take(count).OrderBy(row => rows.Times[row]))
        {
            result.Add(rows.Times[row], rows[row]);
        }
    }

    private static Cell Aggregate(string name, RowTable rows, int start, int end)
    {
        var count = end - start;
        switch (name)
        {
            case "count":
                return Cell.Of((long)count);
            case "sum":
                return Sum(rows, start, end);
            case "mean":
                return Cell.Of(Sum(rows, start, end).Number / count);
            case "spread":
                return Arithmetic.Compute(
                    Operator.Subtract, rows[Choose("max", rows, start, end)][0], rows[Choose("min", rows, start, end)][0], floatDivision: true);
            case "stddev":
                return Deviation(rows, start, end);
            case "median":
                var middle = Ranked(rows, start, end, (count - 1) / 2, count / 2);
                var (low, high) = (rows[middle.Low][0].Number, rows[middle.High][0].Number);
                return Cell.Of(low + ((high - low) / 2));
            default:
                return Mode(rows, start, end);
        }
    }

    private static Cell Sum(RowTable rows, int start, int end)
    {
        var (floats, integers) = (0.0, 0ul);
        for (var i = start; i < end; i++)
        {
            var cell = rows[i][0];
            (floats, integers) = cell.Kind == CellKind.Float ? (floats + cell.Float, integers) : (floats, integers + cell.Unsigned);
        }

        return rows[start][0].Kind switch
        {
            CellKind.Float => Cell.Of(floats),
            CellKind.Integer => Cell.Of((long)integers),
            _ => Cell.Of(integers),
        };
    }

    private static Cell Deviation(RowTable rows, int start, int end)
    {
        var (mean, squares) = (0.0, 0.0);
        for (var i = start; i < end; i++)
        {
            var distance = rows[i][0].Number - mean;
            mean += distance / (i - start + 1);
            squares += distance * (rows[i][0].Number - mean);
        }

        return Cell.Of(end - start < 2 ? double.NaN : Math.Sqrt(squares / (end - start - 1)));
    }

    /// <summary>The most frequent value, and of several the earliest.</summary>
    /// <remarks>As in InfluxDB, the smallest wins if no value is repeated, and true wins a tie with false.</remarks>
    private static Cell Mode(RowTable rows, int start, int end)
    {
        var groups = Enumerable.Range(start, end - start).GroupBy(row => rows[row][0]);
        return groups.OrderByDescending(group => group.Count())
            .ThenBy(group => group.Key is { Kind: CellKind.Boolean, Boolean: false })
            .ThenBy(group => group.Count() > 1 ? group.Min(row => rows.Times[row]) : 0)
            .ThenBy(group => group.Key, CellOrder).First().Key;
    }

    /// <summary>Selection sampling: every subset of the size is as likely, and the rows keep their order.</summary>
    public static void Sample(int count, RowTable rows, int start, int end, Prng random, RowTable result)
    {
        for (var row = start; count > 0; row++)
        {
            if (random.Below(end - row) < count)
            {
                result.Add(rows.Times[row], rows[row]);
                count--;
            }
        }
    }

    /// <summary>The rows that have two ranks by value.</summary>
    private static (int Low, int High) Ranked(RowTable rows, int start, int end, int low, int high)
    {
        var count = end - start;
        var order = count <= MostOnStack ? stackalloc int[count] : new int[count];
        var values = count <= MostOnStack ? stackalloc double[count] : new double[count];
        for (var i = 0; i < count; i++)
        {
            (order[i], values[i]) = (start + i, rows[start + i][0].Number);
        }

        // Large integers lose digits as doubles: they are ranked as what they are.
        if (rows[start][0].Kind == CellKind.Float)
        {
            values.Sort(order);
        }
        else
        {
            SortByCells(order, rows);
        }

        return (order[low], order[high]);
    }

    private static void SortByCells(Span<int> order, RowTable rows) =>
        order.Sort((left, right) => rows[left][0].CompareTo(rows[right][0]));
}
