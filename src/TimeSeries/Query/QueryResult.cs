using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Query;

/// <summary>The answer to a statement, or a piece of it.</summary>
/// <param name="StatementId">Place of the statement in the query, from 0.</param>
/// <param name="Series">None if there is nothing to show.</param>
/// <param name="Error">Why the statement failed; null if it did not. A piece with an error is the last of its statement.</param>
/// <param name="IsPartial">More of this statement comes.</param>
internal sealed record QueryResult(
    int StatementId, IReadOnlyList<ResultSeries> Series, string? Error = null, bool IsPartial = false)
{
    /// <summary>What the client should know, such as why the answer may miss acknowledged points.</summary>
    internal string? Warning { get; init; }

    /// <summary>It failed because no majority confirmed a read, so another node or a later attempt may succeed.</summary>
    internal bool IsUnconfirmed { get; init; }
}

/// <summary>Rows that have a name and tags in common.</summary>
/// <param name="name">Of the measurement; empty if there is none to show.</param>
/// <param name="columns">What each row has.</param>
internal sealed class ResultSeries(string name, IReadOnlyList<string> columns)
{
    private PagedRows<Cell> _cells = new(columns.Count);

    /// <summary>Of the measurement; empty if there is none to show.</summary>
    public string Name { get; } = name;

    /// <summary>What the rows are grouped by, by key; none if they are not.</summary>
    public IReadOnlyList<Tag> Tags { get; init; } = [];

    /// <summary>What each row has.</summary>
    public IReadOnlyList<string> Columns { get; } = columns;

    /// <summary>The zone to write times in; null is UTC.</summary>
    public TimeZoneInfo? Zone { get; init; }

    /// <summary>More rows of this series come.</summary>
    public bool IsPartial { get; set; }

    /// <summary>How many rows.</summary>
    public int Count { get; private set; }

    /// <summary>Its rows are in pooled pages, so it must be released.</summary>
    internal bool IsPooled { get; init; }

    /// <summary>The cells of a row, as many as there are columns.</summary>
    public ReadOnlySpan<Cell> this[int row] => _cells[row];

    /// <summary>About what a row adds to a series, with the room that its page keeps.</summary>
    internal static long BytesOf(ReadOnlySpan<Cell> row)
    {
        var bytes = 2L * RowTable.CellBytes * row.Length;
        foreach (var cell in row)
        {
            bytes += cell.Kind == CellKind.Text ? Cell.BytesOf(cell.Text) : 0;
        }

        return bytes;
    }

    /// <summary>Adds a row. A float that is not finite becomes null: JSON has no such number.</summary>
    public void Add(params ReadOnlySpan<Cell> row)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(row.Length, Columns.Count);
        if (Count == _cells.Capacity)
        {
            _cells.Grow(memory: null, IsPooled);
        }

        var cells = _cells[Count++];
        for (var i = 0; i < row.Length; i++)
        {
            cells[i] = row[i].Kind == CellKind.Float && !double.IsFinite(row[i].Float) ? default : row[i];
        }
    }

    /// <summary>Ends a series that <see cref="IsPooled"/>. Reading a row then throws.</summary>
    internal void Release() => _cells.Release();
}
