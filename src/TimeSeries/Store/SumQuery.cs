using System.Runtime.InteropServices;

namespace Trefoil.TimeSeries.Store;

/// <summary>Asks for the sums of a shard by periods of time.</summary>
/// <param name="Shard">Its number.</param>
/// <param name="Bits">A period is 2^this ns long.</param>
/// <param name="Through">Values with a higher version do not count.</param>
/// <param name="Cancel">Looked at between series, if points must be read.</param>
internal sealed record SumQuery(int Shard, int Bits, ulong Through, CancellationToken Cancel)
{
    /// <summary>The times, which are whole windows.</summary>
    public TimeBounds Windows { get; init; } = TimeBounds.All;

    public void AddTo(Dictionary<long, DigestSum> sums, long timeNs, DigestSum sum) =>
        CollectionsMarshal.GetValueRefOrAddDefault(sums, timeNs >> Bits << Bits, out _).Add(sum);

    /// <summary>Adds the rows of the series that has this <see cref="PointHash.OfSeries"/>.</summary>
    public void AddTo(Dictionary<long, DigestSum> sums, long series, IEnumerable<RowSlice> slices)
    {
        Cancel.ThrowIfCancellationRequested();
        foreach (var (rows, start, end) in slices)
        {
            for (int from = start, to; from < end; from = to)
            {
                to = Math.Min(end, rows.FirstAfter(from, TimeBounds.Around(rows.Times[from], Bits).LastNs));
                var sum = default(DigestSum);
                sum.Add(series, new RowSlice(rows, from, to), Through);
                AddTo(sums, rows.Times[from], sum);
            }
        }
    }
}
