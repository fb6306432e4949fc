namespace Trefoil.TimeSeries.Query;

/// <summary>Memory of a statement that becomes garbage all at once: that of a group, a call, or a piece.</summary>
internal sealed class Lease(Budget budget) : IDisposable
{
    public long Bytes { get; private set; }

    /// <summary>Counts bytes before they are allocated. A negative number gives them back.</summary>
    public void Take(long bytes)
    {
        Bytes += bytes;
        budget.Hold(bytes);
    }

    public void Clear() => Take(-Bytes);

    public void Dispose() => Clear();
}
