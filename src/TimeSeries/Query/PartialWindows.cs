using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>A <see cref="Partial"/> for each window that has points: the fast way through whole columns, without a look at single points where a block's summary will do.</summary>
/// <param name="function">Of those that <see cref="Has"/>.</param>
/// <param name="windows">The windows.</param>
/// <param name="memory">Counts what it allocates.</param>
/// <param name="ended">One that is no longer used, whose room this takes over.</param>
internal sealed class PartialWindows(string function, Windows windows, Lease memory, PartialWindows? ended = null)
{
    private const int BytesPerWindow = 256;
    private const int AlwaysReusedWindows = 8192;
    private const int UncountedShare = 128; // of the memory of all queries

    private readonly Dictionary<long, int> _places = Emptied(ended?._places);
    private readonly List<long> _starts = Emptied(ended?._starts);
    private readonly List<Partial> _partials = Emptied(ended?._partials);
    private readonly bool _isSum = function is "sum" or "mean";
    private FieldType _type;
    private RowTable? _page;

    /// <summary>The room for more windows would be too much to keep uncounted.</summary>
    public bool IsWorthReusing(Budget budget) =>
        _starts.Count <= Math.Max(AlwaysReusedWindows, budget.MemoryLimit / UncountedShare / BytesPerWindow);

    /// <summary>Whether a function's answer follows from partials.</summary>
    public static bool Has(string function) => function is "count" or "sum" or "mean" or "min" or "max" or "first" or "last" or "spread";

    /// <summary>Adds a column's values.</summary>
    public void Add(ColumnCursor column, Budget budget)
    {
        _type = column.Type;
        var (start, end, place) = (0L, long.MinValue, -1);
        while (column.MoveNext())
        {
            budget.TakePoints(column.Count);
            var (first, last) = (column.FirstTimeNs, column.LastTimeNs);
            if (first >= end || first < start || place < 0)
            {
                (start, end) = windows.After(end, first);
                place = Place(start, budget, place + 1);
            }

            if (last < end)
            {
                // Nothing is unpacked for a block whose summary says it all.
                CollectionsMarshal.AsSpan(_partials)[place].Add(function == "count" ? new Partial { Count = column.Count } : Partial.Of(column.Summary, first, last), _type);
                continue;
            }

            var times = column.Times;
            var floats = column.Floats;
            for (var from = 0; from < times.Length;)
            {
                if (times[from] >= end)
                {
                    (start, end) = windows.After(end, times[from]);
                    place = Place(start, budget, place + 1);
                }

                var to = End(times, from, end);
                ref var partial = ref CollectionsMarshal.AsSpan(_partials)[place];
                if (_isSum && _type == FieldType.Float)
                {
                    // What is asked most, often in windows of few points: there is nothing else to know of them.
                    partial.Count += to - from;
                    partial.FloatSum += Spans.Sum(floats[from..to]);
                }
                else
                {
                    partial.Add(Part(column, from, to), _type);
                }

                from = to;
            }
        }
    }

    /// <summary>Adds single points: the first cell of each row.</summary>
    public void Add(PointSource source, PointRead read, FieldType type, Budget budget)
    {
        _page ??= new RowTable(1, memory) { PageRows = budget.PageRows(1, 1) };
        foreach (var page in source.Pages(read, _page))
        {
            Add(page, type, budget);
        }
    }

    private void Add(RowTable rows, FieldType type, Budget budget)
    {
        _type = type;
        var (start, end, place) = (0L, long.MinValue, -1);
        for (var i = 0; i < rows.Count; i++)
        {
            var (time, bits) = (rows.Times[i], rows[i][0].Unsigned);
            if (time >= end || time < start || place < 0)
            {
                (start, end) = windows.After(end, time);
                place = Place(start, budget, place + 1);
            }

            var sum = type == FieldType.Float ? BitConverter.UInt64BitsToDouble(bits) : 0;
            CollectionsMarshal.AsSpan(_partials)[place].Add(
                new Partial
                {
                    Count = 1,
                    FloatSum = sum,
                    IntegerSum = bits,
                    Min = bits,
                    Max = bits,
                    First = bits,
                    Last = bits,
                    MinTime = time,
                    MaxTime = time,
                    FirstTime = time,
                    LastTime = time,
                },
                type);
        }
    }

    /// <summary>Takes in what was computed for the same windows: of other series, in another store.</summary>
    public void Add(WindowSums others, Budget budget)
    {
        _type = others.Type;
        for (var i = 0; i < others.Starts.Length; i++)
        {
            var place = Place(others.Starts[i], budget, i);
            CollectionsMarshal.AsSpan(_partials)[place].Add(others.Partials[i], _type);
        }
    }

    /// <summary>What there is, at most so many windows at a time.</summary>
    public IEnumerable<WindowSums> Sums(int windowsAtOnce)
    {
        for (var from = 0; from < _starts.Count; from += windowsAtOnce)
        {
            var count = Math.Min(windowsAtOnce, _starts.Count - from);
            yield return new WindowSums(_type, [.. _starts.GetRange(from, count)], [.. _partials.GetRange(from, count)]);
        }
    }

    /// <summary>The answers, the earliest window first. Nothing may be added afterwards.</summary>
    /// <param name="width">Cells of a row; all but the first stay null.</param>
    public RowTable Results(int width)
    {
        var results = new RowTable(width, memory);
        _starts.Sort();
        foreach (var start in _starts)
        {
            var (value, time) = _partials[_places[start]].Result(function, _type);
            results.Add(time ?? start, value);
        }

        return results;
    }

    private static List<T> Emptied<T>(List<T>? used)
    {
        used?.Clear();
        return used ?? [];
    }

    private static Dictionary<long, int> Emptied(Dictionary<long, int>? used)
    {
        used?.Clear();
        return used ?? [];
    }

    /// <summary>The first place at or after <paramref name="from"/> with a time that is not before <paramref name="end"/>. Windows are often short: it is looked for nearby first.</summary>
    private static int End(ReadOnlySpan<long> times, int from, long end)
    {
        var step = 1;
        while (from + step < times.Length && times[from + step] < end)
        {
            from += step;
            step *= 2;
        }

        var (low, high) = (from + 1, Math.Min(from + step, times.Length));
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = times[middle] < end ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private Partial Part(ColumnCursor column, int from, int to)
    {
        var times = column.Times;
        var part = new Partial { Count = to - from, FirstTime = times[from], LastTime = times[to - 1], MinTime = times[from], MaxTime = times[from] };
        if (function == "count")
        {
            return part;
        }

        var bits = MemoryMarshal.Cast<double, ulong>(column.Floats);
        (part.First, part.Last, part.Min, part.Max) = (bits[from], bits[to - 1], bits[from], bits[from]);
        if (function is "sum" or "mean")
        {
            _ = column.Type == FieldType.Float ? part.FloatSum = Spans.Sum(column.Floats[from..to]) : part.IntegerSum = Spans.Sum(bits[from..to]);
        }
        else if (function is "min" or "max" or "spread")
        {
            var (min, max) = column.Type switch
            {
                FieldType.Float => Spans.Extremes(column.Floats[from..to]),
                FieldType.Integer => Spans.Extremes(column.Integers[from..to]),
                _ => Spans.Extremes(bits[from..to]),
            };
            (part.Min, part.MinTime, part.Max, part.MaxTime) = (bits[from + min], times[from + min], bits[from + max], times[from + max]);
        }

        return part;
    }

    /// <param name="start">Of a window.</param>
    /// <param name="budget">Limits how many there may be.</param>
    /// <param name="guess">Where it probably is: series mostly have the same windows in the same order.</param>
    private int Place(long start, Budget budget, int guess = -1)
    {
        if (guess >= 0 && guess < _starts.Count && _starts[guess] == start)
        {
            return guess;
        }

        ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(_places, start, out var isKnown);
        if (!isKnown)
        {
            budget.CheckBuckets(_places.Count);
            memory.Take(BytesPerWindow);
            place = _partials.Count;
            _starts.Add(start);
            _partials.Add(default);
        }

        return place;
    }
}
