using System.Runtime.InteropServices;

namespace Trefoil.TimeSeries.Query;

/// <summary>Merges the points of very many stored series by time, without an object for each.</summary>
/// <remarks>
/// A few rows of each series wait in shared arrays, with their field values only. Tags are taken from the series when
/// a row is given. The more series there are, the fewer rows wait, and the more often a series is opened. Series
/// that have run out are refilled together, as late as possible and in the order in which they are stored.
/// </remarks>
internal sealed class WideMerge
{
    /// <summary>Fewer series take a few MiB in <see cref="RowMerge"/>.</summary>
    public const int MinSources = 4096;

    private const long WaitingBytes = 64 << 20;
    private const int MaxRowsEach = 64;
    private const int BytesPerSource = 26;

    private readonly List<PointSource> _sources;
    private readonly PointRead _read;
    private readonly bool _descending;
    private readonly Lease _memory;
    private readonly int[] _fields; // the cells of a row that wait
    private readonly int[] _tags; // the others
    private readonly int _rowsEach;
    private readonly RowTable _page;
    private readonly Waiting[] _waiting; // by source
    private readonly long[] _times; // by row: _rowsEach for each source
    private readonly ulong[] _bits; // by row and field
    private readonly CellKind[] _kinds;
    private readonly PriorityQueue<int, Turn> _queue; // the next row of each source
    private readonly List<long> _drained; // series number and source
    private long _dueOrder = long.MaxValue; // of the last row that may be given before they are refilled
    private string?[]? _texts;

    private WideMerge(List<PointSource> sources, PointRead read, bool descending, Budget budget, Lease memory)
    {
        (_sources, _read, _descending, _memory) = (sources, read, descending, memory);
        var (shown, cells) = (read.Request.Shown, Enumerable.Range(0, read.Request.Width));
        _tags = [.. cells.Where(cell => shown[cell].Type == InfluxQl.DataType.Tag)];
        _fields = [.. cells.Except(_tags)];
        var bytes = (long)sources.Count * (sizeof(long) + ((sizeof(ulong) + sizeof(CellKind)) * _fields.Length));
        var most = read.MaxRows == 0 ? MaxRowsEach : Math.Min(read.MaxRows, MaxRowsEach);
        _rowsEach = (int)Math.Clamp(Math.Min(WaitingBytes, budget.MemoryLimit / 8) / bytes, 1, most);
        memory.Take((_rowsEach * bytes) + ((long)BytesPerSource * sources.Count));
        var rows = (long)sources.Count * _rowsEach;
        if (rows * _fields.Length > Array.MaxLength)
        {
            throw new QueryFailure("too many series and fields to merge: ask for fewer, or add GROUP BY *");
        }

        _page = new RowTable(shown.Count, memory) { PageRows = _rowsEach };
        (_waiting, _queue, _drained) = (new Waiting[sources.Count], new(sources.Count), new(sources.Count));
        _times = new long[rows];
        (_bits, _kinds) = (new ulong[rows * _fields.Length], new CellKind[rows * _fields.Length]);
    }

    /// <summary>As <see cref="RowMerge.Pages"/>, of sources that are all a <see cref="SeriesSource"/>.</summary>
    public static IEnumerable<RowTable> Pages(List<PointSource> sources, PointRead read, SelectPlan plan, Budget budget)
    {
        using var memory = new Lease(budget);
        var merge = new WideMerge(sources, read, plan.Descending, budget, memory);
        for (var source = 0; source < sources.Count; source++)
        {
            merge.Drain(source);
        }

        var merged = RowMerge.NewPage(read, plan, budget, memory);
        var (skip, left) = (plan.Paging.Offset, plan.Paging.Limit == 0 ? long.MaxValue : plan.Paging.Limit);
        while (left > 0 && merge.TryNext(out var row, out var turn))
        {
            if (skip-- <= 0)
            {
                merge.Give(row, turn.Source, merged);
                left--;
            }

            if (merged.IsFull)
            {
                yield return merged;
                merged.Clear();
            }

            if (left > 0)
            {
                merge.Advance(row, turn.Source);
            }
        }

        yield return merged;
    }

    private void Give(int row, int source, RowTable merged)
    {
        var cells = merged.Add(_times[row]);
        for (var (field, at) = (0, row * _fields.Length); field < _fields.Length; field++, at++)
        {
            cells[_fields[field]] = new Cell(_kinds[at], _bits[at], _texts?[at]);
        }

        foreach (var cell in _tags)
        {
            var value = ((SeriesSource)_sources[source]).Series[_read.Request.Shown[cell].Name];
            cells[cell] = value.Length > 0 ? Cell.Of(value) : default;
        }

        merged.CountText();
    }

    private void Advance(int row, int source)
    {
        if (row + 1 < (source * _rowsEach) + _waiting[source].Rows)
        {
            Enqueue(row + 1, source);
        }
        else if (_waiting[source].HasMore)
        {
            _dueOrder = Math.Min(_dueOrder, RowTable.Order(_times[row], _descending));
            Drain(source);
        }
    }

    private void Drain(int source) =>
        _drained.Add(((long)((SeriesSource)_sources[source]).Series.Number << 32) | (uint)source);

    private bool TryNext(out int row, out Turn turn)
    {
        if (_drained.Count > 0 && (!_queue.TryPeek(out _, out turn) || turn.Order > _dueOrder))
        {
            _drained.Sort();
            _drained.ForEach(entry => Fill((int)entry));
            _drained.Clear();
            _dueOrder = long.MaxValue;
        }

        return _queue.TryDequeue(out row, out turn);
    }

    private void Fill(int source)
    {
        var (read, over, first) = (_read, _read.Windows, source * _rowsEach);
        if (_waiting[source] is { Rows: > 0 and var given } && _times[first + given - 1] is var last)
        {
            read = read with { Windows = _descending ? over.Over(over.From, last - 1) : over.Over(last + 1, over.To) };
        }

        _page.Clear();
        _sources[source].Read(read, _page);
        _waiting[source] = new Waiting((byte)_page.Count, _page.IsFull);
        _page.Times.CopyTo(_times.AsSpan(first));
        for (var (row, at) = (0, first * _fields.Length); row < _page.Count; row++)
        {
            foreach (var field in _fields)
            {
                Keep(at++, _page[row][field]);
            }
        }

        if (_page.Count > 0)
        {
            Enqueue(first, source);
        }
    }

    private void Keep(int at, Cell cell)
    {
        (_kinds[at], _bits[at]) = (cell.Kind, cell.Unsigned);
        var text = cell.Kind == CellKind.Text ? cell.Text : null;
        if (text is not null && _texts is null)
        {
            _memory.Take((long)IntPtr.Size * _bits.Length);
            _texts = new string?[_bits.Length];
        }

        if (_texts is not null)
        {
            static long BytesOf(string? text) => text is null ? 0 : Cell.BytesOf(text);
            _memory.Take(BytesOf(text) - BytesOf(_texts[at]));
            _texts[at] = text;
        }
    }

    private void Enqueue(int row, int source) =>
        _queue.Enqueue(row, new Turn(RowTable.Order(_times[row], _descending), source));

    private readonly record struct Waiting(byte Rows, bool HasMore);

    [StructLayout(LayoutKind.Sequential, Pack = sizeof(int))]
    private readonly record struct Turn(long Order, int Source) : IComparable<Turn>
    {
        public int CompareTo(Turn other) => Order != other.Order ? Order.CompareTo(other.Order) : Source - other.Source;
    }
}
