namespace Trefoil.TimeSeries.Query;

/// <summary>Times, each with the same number of cells: what passes from step to step of a SELECT.</summary>
/// <param name="width">Cells of a row.</param>
internal sealed class RowTable(int width)
{
    private long[] _times = [];
    private Cell[] _cells = [];

    public int Width => width;

    public int Count { get; private set; }

    public ReadOnlySpan<long> Times => _times.AsSpan(0, Count);

    /// <summary>The cells of a row.</summary>
    public Span<Cell> this[int row] => _cells.AsSpan(row * width, width);

    /// <summary>Adds a row, its cells null until they are set.</summary>
    public Span<Cell> Add(long time)
    {
        if (Count == _times.Length)
        {
            var room = Math.Max(16, 2 * Count);
            Array.Resize(ref _times, room);
            Array.Resize(ref _cells, room * width);
        }

        _times[Count++] = time;
        return this[Count - 1];
    }

    public void Add(long time, ReadOnlySpan<Cell> cells) => cells.CopyTo(Add(time));

    /// <summary>Adds a row with one cell and nothing in the others.</summary>
    public void Add(long time, Cell first) => Add(time)[0] = first;

    /// <summary>Adds the rows of another table, which has as many cells in each.</summary>
    public void Add(RowTable rows)
    {
        if (_times.Length < Count + rows.Count)
        {
            var room = Math.Max(2 * _times.Length, Count + rows.Count);
            Array.Resize(ref _times, room);
            Array.Resize(ref _cells, room * width);
        }

        rows.Times.CopyTo(_times.AsSpan(Count));
        rows._cells.AsSpan(0, rows.Count * width).CopyTo(_cells.AsSpan(Count * width));
        Count += rows.Count;
    }

    /// <summary>Forgets all rows and keeps their room.</summary>
    public void Clear()
    {
        _cells.AsSpan(0, Count * width).Clear();
        Count = 0;
    }

    /// <summary>The rows by time; rows of one time stay in their order.</summary>
    /// <remarks>They come series by series, each in order: such runs are merged, which costs less than sorting them all.</remarks>
    public RowTable Sorted(bool descending)
    {
        long Key(int row) => descending ? ~_times[row] : _times[row];
        var runs = new PriorityQueue<(int Next, int End), (long Key, int Next)>();
        for (var start = 0; start < Count;)
        {
            var end = start + 1;
            while (end < Count && Key(end - 1) <= Key(end))
            {
                end++;
            }

            runs.Enqueue((start, end), (Key(start), start));
            start = end;
        }

        if (runs.Count <= 1)
        {
            return this;
        }

        var sorted = new RowTable(width) { _times = new long[Count], _cells = new Cell[Count * width] };
        while (runs.TryDequeue(out var run, out _))
        {
            var (next, end) = run;
            var others = runs.TryPeek(out _, out var first) ? first : (long.MaxValue, int.MaxValue);
            do
            {
                sorted.Add(_times[next], this[next]);
                next++;
            }
            while (next < end && (Key(next), next).CompareTo(others) < 0);

            if (next < end)
            {
                runs.Enqueue((next, end), (Key(next), next));
            }
        }

        return sorted;
    }

    /// <summary>The rows from the last to the first.</summary>
    public RowTable Reversed()
    {
        var reversed = new RowTable(width);
        for (var i = Count - 1; i >= 0; i--)
        {
            reversed.Add(_times[i], this[i]);
        }

        return reversed;
    }

    /// <summary>The rows after an offset, at most <paramref name="limit"/>; 0 is all.</summary>
    public RowTable Cut(long offset, long limit)
    {
        var end = limit == 0 || limit >= Count - offset ? Count : offset + limit;
        if (offset == 0 && end == Count)
        {
            return this;
        }

        var cut = new RowTable(width);
        for (var i = offset; i < end; i++)
        {
            cut.Add(_times[i], this[(int)i]);
        }

        return cut;
    }
}
