namespace Trefoil.TimeSeries.Query;

/// <summary>Memory of a statement that ends all at once, with its tables: that of a group, a call, or a piece.</summary>
internal sealed class Lease(Budget budget) : IDisposable
{
    private readonly List<RowTable> _tables = [];
    private readonly List<ResultSeries> _series = [];

    public long Bytes { get; private set; }

    /// <summary>Counts bytes before they are allocated. A negative number gives them back.</summary>
    public void Take(long bytes)
    {
        Bytes += bytes;
        budget.Hold(bytes);
    }

    public void Own(RowTable table) => _tables.Add(table);

    public void Own(ResultSeries series) => _series.Add(series);

    public void Clear()
    {
        foreach (var table in _tables)
        {
            table.Release(this);
        }

        _tables.Clear();
        _series.ForEach(static series => series.Release());
        _series.Clear();
        Take(-Bytes);
    }

    public void Dispose() => Clear();
}
