namespace Trefoil.TimeSeries.Query;

/// <summary>Times, each with the same number of cells: what passes from step to step of a SELECT.</summary>
internal sealed class RowTable
{
    public const int CellBytes = 24;

    private const int TextBytesPerPageCell = 64;

    private PagedRows<long> _times = new(width: 1);
    private PagedRows<Cell> _cells;
    private Lease? _memory;
    private long _textBytes;

    /// <param name="width">Cells of a row.</param>
    /// <param name="memory">Counts it and the tables made from it, and ends them. Null if the owner counts it.</param>
    public RowTable(int width, Lease? memory = null)
    {
        (Width, _cells, _memory) = (width, new(width), memory);
        memory?.Own(this);
    }

    /// <summary>The rows that make it <see cref="IsFull"/>.</summary>
    public int PageRows { get; init; } = int.MaxValue;

    /// <summary>It has a page of rows, or fewer with long texts.</summary>
    public bool IsFull =>
        Count >= PageRows || _textBytes > Math.Max(4096, (long)PageRows * Width * TextBytesPerPageCell);

    public int Width { get; }

    public int Count { get; private set; }

    public TimeColumn Times => new(this);

    /// <summary>The cells of a row.</summary>
    public Span<Cell> this[int row] => _cells[row];

    /// <summary>Adds a row, its cells null until they are set.</summary>
    public Span<Cell> Add(long time)
    {
        if (Count == _times.Capacity)
        {
            _times.Grow(_memory, usesPool: _memory is not null);
        }

        if (Count == _cells.Capacity)
        {
            _cells.Grow(_memory, usesPool: _memory is not null);
        }

        _times[Count][0] = time;
        return _cells[Count++];
    }

    public void Add(long time, ReadOnlySpan<Cell> cells)
    {
        // A copy in bulk would make the next collection scan the page, even if no cell has a text.
        var row = Add(time);
        for (var i = 0; i < cells.Length; i++)
        {
            row[i] = cells[i];
        }
    }

    /// <summary>Adds a row with one cell and nothing in the others.</summary>
    public void Add(long time, Cell first) => Add(time)[0] = first;

    /// <summary>Adds the rows of another table, which has as many cells in each.</summary>
    public void Add(RowTable rows)
    {
        for (var row = 0; row < rows.Count; row++)
        {
            Add(rows.Times[row], rows[row]);
        }
    }

    /// <summary>Maps a time to a number that ascends in the direction of the query, and that number back.</summary>
    public static long Order(long time, bool descending) => descending ? ~time : time;

    /// <summary>An empty table of the same width that is counted with this one.</summary>
    public RowTable Like() => new(Width, _memory);

    /// <summary>Counts the texts of the last row, for a table that may be the only one to refer to them.</summary>
    public void CountText()
    {
        if (TextBytes(Count - 1) is > 0 and var bytes)
        {
            _textBytes += bytes;
            _memory?.Take(bytes);
        }
    }

    /// <summary>Lets it outlive its lease: the other one ends it. The caller counts it there.</summary>
    public void MoveTo(Lease memory)
    {
        _memory = memory;
        memory.Own(this);
    }

    /// <summary>About how many bytes it keeps alive.</summary>
    public long Measure()
    {
        var bytes = _times.Bytes + _cells.Bytes;
        for (var row = 0; row < Count; row++)
        {
            bytes += TextBytes(row);
        }

        return bytes;
    }

    /// <summary>Gives its pages to other tables, unless it has moved from that lease. Reading a row then throws.</summary>
    public void Release(Lease memory)
    {
        if (_memory == memory)
        {
            _times.Release();
            _cells.Release();
        }
    }

    /// <summary>Forgets all rows and keeps their room.</summary>
    public void Clear()
    {
        _cells.Clear(Count);
        _memory?.Take(-_textBytes);
        (Count, _textBytes) = (0, 0);
    }

    /// <summary>The rows by time; rows of one time stay in their order.</summary>
    /// <remarks>They come series by series, each in order: such runs are merged, which costs less than sorting them all.</remarks>
    public RowTable Sorted(bool descending)
    {
        long Key(int row) => Order(Times[row], descending);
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
        while (runs.TryDequeue(out var run, out _))
        {
            var (next, end) = run;
            var others = runs.TryPeek(out _, out var first) ? first : (long.MaxValue, int.MaxValue);
            do
            {
                sorted.Add(Times[next], this[next]);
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
            reversed.Add(Times[i], this[i]);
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
            cut.Add(Times[(int)i], this[(int)i]);
        }

        return cut;
    }

    /// <summary>A text that the row before has too, such as a tag's value, is not counted again.</summary>
    private long TextBytes(int row)
    {
        var bytes = 0L;
        var cells = this[row];
        for (var i = 0; i < cells.Length; i++)
        {
            if (cells[i].Kind == CellKind.Text && (row == 0 || !ReferenceEquals(cells[i].Text, this[row - 1][i].Text)))
            {
                bytes += Cell.BytesOf(cells[i].Text);
            }
        }

        return bytes;
    }

    /// <summary>The time of each row.</summary>
    internal readonly struct TimeColumn(RowTable table)
    {
        public int Length => table.Count;

        public long this[int row] => table._times[row][0];

        public void CopyTo(Span<long> target)
        {
            for (var row = 0; row < Length; row++)
            {
                target[row] = this[row];
            }
        }
    }
}
