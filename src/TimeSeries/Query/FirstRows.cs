using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>How much of its input a function needs for its first rows. In all counts, 0 means all.</summary>
internal static class FirstRows
{
    /// <summary>No query reads so many rows, and sums of such counts cannot overflow.</summary>
    private const long Most = 1L << 48;

    /// <summary>The rows of each series up to the end of LIMIT.</summary>
    public static long Of(Paging paging) =>
        paging.Limit == 0 ? 0 : Math.Min(paging.Limit, Most) + Math.Min(paging.Offset, Most);

    /// <summary>A function of neighbours needs so many values, and another so many intervals with points.</summary>
    public static long InputOf(Expression.Call call, long rows) => rows == 0 ? 0 : call.Name switch
    {
        "cumulative_sum" => rows,
        "derivative" or "difference" or "elapsed" => rows + 1,
        "moving_average" => rows + Math.Min(((Expression.Integer)call.Arguments[1]).Value, Most) - 1,
        "top" or "bottom" or "sample" or "distinct" => rows,

        // Other percentiles give no row for an interval with few points.
        "percentile" => Folding.Constant(call.Arguments[1])?.Number is >= 50 and <= 100 ? rows : 0,
        var name when Functions.IsFilled(name) => rows,
        _ => 0,
    };
}
