using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Collects values to add to a <see cref="SumTable"/>, and to subtract from it. One thread.</summary>
internal sealed class SumChanges(SumGrain grain)
{
    private (Policy? Policy, ulong Hash) _last;

    public Dictionary<PolicyShard, Dictionary<SumCell, DigestSum>> Cells { get; } = [];

    public void Add(Series series, RowSlice rows) => Add(series, rows, subtracts: null);

    /// <summary>Subtracts the values that a test picks by their field and time.</summary>
    public void Subtract(Series series, RowSlice rows, Func<RowColumn, long, bool> picks) => Add(series, rows, picks);

    /// <summary>Subtracts all that a table has for some whole windows.</summary>
    public void Subtract(SumTable table, PolicyShard owner, TimeBounds windows)
    {
        var pages = table.PagesOf(owner).Where(page => TimeBounds.Around(page.Key, SumPage.Bits).Overlaps(windows));
        foreach (var (cell, sum) in pages.SelectMany(page => page.Value.Cells))
        {
            if (windows.Contains(cell.StartNs))
            {
                CollectionsMarshal.GetValueRefOrAddDefault(CellsOf(owner), cell, out _).Add(sum.Negated);
            }
        }
    }

    private Dictionary<SumCell, DigestSum> CellsOf(PolicyShard owner) =>
        CollectionsMarshal.GetValueRefOrAddDefault(Cells, owner, out _) ??= [];

    private void Add(Series series, RowSlice slice, Func<RowColumn, long, bool>? subtracts)
    {
        var policy = series.Measurement.Policy;
        _last = _last.Policy == policy ? _last : (policy, PointHash.OfPolicy(policy.Database.Name, policy.Settings.Name));
        var (cells, seriesHash) = (CellsOf(PolicyShard.Of(series)), PointHash.OfSeries(_last.Hash, series.Id));
        var times = slice.Rows.Times[..slice.End];
        foreach (var column in slice.Rows.Columns)
        {
            var hash = PointHash.OfColumn(seriesHash, column.Field);
            var isPlain = subtracts is null && column is { Texts: null, Versions.IsEmpty: false }
                && column.CountIn(slice.Start, slice.End) == slice.End - slice.Start;
            for (var row = slice.Start; row < times.Length && !column.Field.IsReplaced;)
            {
                var (cell, sum) = (grain.CellOf(times[row], column.VersionAt(row)), default(DigestSum));
                var lastNs = cell.StartNs | ((1L << cell.Bits) - 1);
                if (isPlain)
                {
                    row += sum.AddRun(hash, column, times, row, lastNs);
                }

                for (; row < times.Length && times[row] <= lastNs; row++)
                {
                    var version = column.VersionAt(row);
                    if (grain.VersionOf(version) != cell.Version)
                    {
                        break;
                    }

                    if (column.Has(row) && subtracts?.Invoke(column, times[row]) != false)
                    {
                        sum.Add(hash, column, row, times[row], version);
                    }
                }

                if (sum.Count > 0)
                {
                    CollectionsMarshal.GetValueRefOrAddDefault(cells, cell, out _).Add(subtracts is null ? sum : sum.Negated);
                }
            }
        }
    }
}
