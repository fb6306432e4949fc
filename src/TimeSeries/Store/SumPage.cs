using System.Runtime.InteropServices;

namespace Trefoil.TimeSeries.Store;

/// <summary>The sums of one policy in one shard for 256 windows, about 13 days. Immutable.</summary>
internal sealed class SumPage
{
    public const int Bits = SumCell.WindowBits + 8;

    /// <summary>Adds up the sums that <paramref name="cellOf"/> gives the same cell.</summary>
    public SumPage(IEnumerable<KeyValuePair<SumCell, DigestSum>> sums, Func<SumCell, SumCell> cellOf)
    {
        var cells = new Dictionary<SumCell, DigestSum>();
        foreach (var (cell, sum) in sums)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(cells, cellOf(cell), out _).Add(sum);
        }

        Cells = [.. cells.Where(cell => !cell.Value.IsZero)];
        Total = DigestSum.Of(Cells.Select(cell => cell.Value));
        HasSmallCells = Array.Exists(Cells, cell => !cell.Key.IsWindow || cell.Key.Version != 0);
    }

    /// <summary>In no order.</summary>
    public KeyValuePair<SumCell, DigestSum>[] Cells { get; }

    public DigestSum Total { get; }

    public bool HasSmallCells { get; }
}
