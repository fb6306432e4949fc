using System.Globalization;
using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>What is left of a statement's limits. One thread.</summary>
internal sealed class Budget(QueryLimits limits, CancellationToken stop) : IDisposable
{
    /// <summary>Memory is taken in steps. The first is free, so large queries cannot starve small ones.</summary>
    private const long StepBytes = 1 << 20;

    private const int BytesPerTerm = 256;

    private long _points;
    private long _rows;
    private long _filledRows;
    private int _series;
    private long _held;
    private long _reserved;
    private Lease? _kept;

    public int MaxRows => limits.MaxRows;

    /// <summary>The bytes that all queries of the node may hold together.</summary>
    public long MemoryLimit => limits.Memory.Limit;

    /// <summary>Values that were read.</summary>
    public long Points => _points;

    /// <summary>Series that were chosen.</summary>
    public int Series => _series;

    /// <summary>What sample() draws from.</summary>
    public Prng Random { get; init; } = new(0);

    /// <summary>The query is not wanted any more.</summary>
    public CancellationToken Stop => stop;

    /// <summary>Counts values that are read, and looks whether the query is still wanted: call it for each block.</summary>
    public void TakePoints(long count)
    {
        stop.ThrowIfCancellationRequested();
        Take(ref _points, count, limits.MaxPoints, "max-select-point");
    }

    /// <summary>The rest of a block was not read: the next page counts it.</summary>
    public void ReturnPoints(int count) => _points -= count;

    /// <summary>Counts rows that are read one by one.</summary>
    public void TakeRows(int count) => Take(ref _rows, count, limits.MaxRows, "max-select-rows");

    /// <summary>Counts rows that aggregates give.</summary>
    public void TakeFilledRows(int count) => Take(ref _filledRows, count, limits.MaxRows, "max-select-rows");

    /// <summary>Counts an estimate of bytes until the statement ends. See <see cref="Lease"/> for less long.</summary>
    public void Hold(long bytes)
    {
        _held += bytes;
        if (bytes > 0)
        {
            stop.ThrowIfCancellationRequested();
        }

        var needed = Math.Max(0, _held) / StepBytes * StepBytes;
        if (needed == _reserved || (bytes <= 0 && needed > _reserved))
        {
            return;
        }

        if (!limits.Memory.TryTake(needed - _reserved, held: _reserved))
        {
            var others = limits.Memory.Taken - _reserved + limits.Memory.TakenByWrites;
            throw new QueryFailure(string.Create(
                CultureInfo.InvariantCulture,
                $"max-select-memory-mb limit exceeded: this query needs more than {needed >> 20} MiB, and others hold "
                + $"{others >> 20} of the node's {limits.Memory.Limit >> 20}; ask for "
                + $"less time or fewer series, or raise max_select_memory_mb and the node's memory"));
        }

        _reserved = needed;
    }

    /// <summary>Counts a table, and keeps it until the statement ends.</summary>
    public void Keep(RowTable rows)
    {
        rows.MoveTo(_kept ??= new(this));
        _kept.Take(rows.Measure());
    }

    /// <summary>Counts a copy of an expression, typed or compiled.</summary>
    public void Hold(Expression? expression) => Hold((long)BytesPerTerm * (expression?.All().Count() ?? 0));

    /// <summary>The rows of one page, if so many pages of this width are held at once. It fits in a part.</summary>
    public int PageRows(int width, int pages)
    {
        var cells = Math.Clamp(limits.Memory.Limit / 512, 1 << 10, 1 << 20) / Math.Max(1, width);
        return (int)Math.Clamp(cells / Math.Max(1, pages), Math.Clamp(cells, 1, 16), 1 << 15);
    }

    /// <summary>Computes something on the side, whose series, points and memory do not count afterwards.</summary>
    public T Aside<T>(Func<T> compute)
    {
        var (points, rows, series, held) = (_points, _rows, _series, _held);
        _series = 0;
        var result = compute();
        (_points, _rows, _series) = (points, rows, series);
        Hold(held - _held);
        return result;
    }

    /// <summary>Gives all memory back.</summary>
    public void Dispose()
    {
        _kept?.Dispose();
        Hold(-Math.Max(0, _held));
    }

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
