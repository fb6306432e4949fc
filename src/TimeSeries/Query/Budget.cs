using System.Globalization;

namespace Trefoil.TimeSeries.Query;

/// <summary>What is left of a statement's limits. One thread.</summary>
internal sealed class Budget(QueryLimits limits, CancellationToken stop)
{
    private long _points;
    private long _rows;
    private int _series;

    public int MaxBuckets => limits.MaxBuckets;

    /// <summary>Values that were read.</summary>
    public long Points => _points;

    /// <summary>Series that were chosen.</summary>
    public int Series => _series;

    /// <summary>The query is not wanted any more.</summary>
    public CancellationToken Stop => stop;

    /// <summary>Counts values that are read, and looks whether the query is still wanted: call it for each block.</summary>
    public void TakePoints(long count)
    {
        stop.ThrowIfCancellationRequested();
        Take(ref _points, count, limits.MaxPoints, "max-select-point");
    }

    /// <summary>Counts rows that stay in memory.</summary>
    public void TakeRows(int count) => Take(ref _rows, count, limits.MaxRows, "max-select-rows");

    public void TakeSeries(int count)
    {
        stop.ThrowIfCancellationRequested();
        _series += count;
        if (_series > limits.MaxSeries)
        {
            throw Exceeded("max-select-series", _series, limits.MaxSeries);
        }
    }

    /// <summary>Refuses more intervals than may be.</summary>
    public void CheckBuckets(Int128 count)
    {
        if (count > limits.MaxBuckets)
        {
            throw Exceeded("max-select-buckets", count, limits.MaxBuckets);
        }
    }

    private static void Take(ref long taken, long count, long limit, string name)
    {
        taken += count;
        if (taken > limit)
        {
            throw Exceeded(name, taken, limit);
        }
    }

    private static QueryFailure Exceeded(string name, Int128 count, long limit) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{name} limit exceeded: ({count}/{limit})"));
}
