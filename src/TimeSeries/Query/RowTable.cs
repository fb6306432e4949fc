namespace Trefoil.TimeSeries.Query;

/// <summary>Times, each with the same number of cells: what passes from step to step of a SELECT.</summary>
/// <param name="width">Cells of a row.</param>
/// <param name="memory">Counts what it allocates, and what the tables made from it do; null if the owner does.</param>
internal sealed class RowTable(int width, Lease? memory = null)
{
    public const int CellBytes = 24;

    private const int TextBytesPerPageCell = 64;

    private long[] _times = [];
    private Cell[] _cells = [];
    private long _textBytes;

    /// <summary>The rows that make it <see cref="IsFull"/>.</summary>
    public int PageRows { get; init; } = int.MaxValue;

    /// <summary>It has a page of rows, or fewer with long texts.</summary>
    public bool IsFull =>
        Count >= PageRows || _textBytes > Math.Max(4096, (long)PageRows * width * TextBytesPerPageCell);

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
            Grow(Math.Max(1, 2L * Count));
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
            Grow(Math.Max(2L * _times.Length, (long)Count + rows.Count));
        }

        rows.Times.CopyTo(_times.AsSpan(Count));
        rows._cells.AsSpan(0, rows.Count * width).CopyTo(_cells.AsSpan(Count * width));
        Count += rows.Count;
    }

    /// <summary>Maps a time to a number that ascends in the direction of the query, and that number back.</summary>
    public static long Order(long time, bool descending) => descending ? ~time : time;

    /// <summary>An empty table of the same width that is counted with this one.</summary>
    public RowTable Like() => new(width, memory);

    /// <summary>Counts the texts of the last row, for a table that may be the only one to refer to them.</summary>
    public void CountText()
    {
        if (TextBytes(Count - 1) is > 0 and var bytes)
        {
            _textBytes += bytes;
            memory?.Take(bytes);
        }
    }

    /// <summary>About how many bytes it keeps alive.</summary>
    public long Measure()
    {
        var bytes = BytesOf(_times.Length);
        for (var row = 0; row < Count; row++)
        {
            bytes += TextBytes(row);
        }

        return bytes;
    }

    /// <summary>Forgets all rows and keeps their room.</summary>
    public void Clear()
    {
        _cells.AsSpan(0, Count * width).Clear();
        memory?.Take(-_textBytes);
        (Count, _textBytes) = (0, 0);
    }

    /// <summary>The rows by time; rows of one time stay in their order.</summary>
    /// <remarks>They come series by series, each in order: such runs are merged, which costs less than sorting them all.</remarks>
    public RowTable Sorted(bool descending)
    {
        long Key(int row) => Order(_times[row], descending);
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

        var sorted = Like();
        sorted.Grow(Count);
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
        var reversed = Like();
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

        var cut = Like();
        for (var i = offset; i < end; i++)
        {
            cut.Add(_times[i], this[(int)i]);
        }

        return cut;
    }

    private long BytesOf(long rows) => rows * (sizeof(long) + ((long)width * CellBytes));

    private void Grow(long room)
    {
        memory?.Take(BytesOf(room - _times.Length));
        if (room * Math.Max(1, width) > Array.MaxLength)
        {
            throw new QueryFailure("one series of the answer has too many values: ask for less time");
        }

        Array.Resize(ref _times, (int)room);
        Array.Resize(ref _cells, (int)room * width);
    }

    /// <summary>A text that the row before has too, such as a tag's value, is not counted again.</summary>
    private long TextBytes(int row)
    {
        var bytes = 0L;
        for (var i = row * width; i < (row + 1) * width; i++)
        {
            if (_cells[i].Kind == CellKind.Text
                && (row == 0 || !ReferenceEquals(_cells[i].Text, _cells[i - width].Text)))
            {
                bytes += Cell.BytesOf(_cells[i].Text);
            }
        }

        return bytes;
    }
}
