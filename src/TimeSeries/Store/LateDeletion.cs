using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>What a deletion takes of series that have points from after it: it was told late.</summary>
/// <remarks>Whoever reads takes a deletion to be about everything before it in the log, so this one is cut into pieces that meet no newer points.</remarks>
/// <param name="reader">The store with everything staged.</param>
/// <param name="through">Values of this version and older ones go.</param>
internal sealed class LateDeletion(StoreReader reader, ulong through)
{
    private readonly SeriesRows _rows = reader.Rows();

    /// <summary>Newer values of points that have older ones too: they go with these, and are to be stored again.</summary>
    public VersionedRows Rest { get; } = new();

    /// <summary>The pieces for a series, in order of time; <paramref name="sparesAny"/> says whether there was anything newer.</summary>
    public List<CatalogRecord> Cut(Series series, long fromNs, long toNs, out bool sparesAny)
    {
        var pieces = new List<CatalogRecord>();
        (long FromNs, long ToNs)? piece = null;
        sparesAny = false;
        foreach (var (rows, start, end) in _rows.Read(series, fromNs, toNs))
        {
            for (var row = start; row < end; row++)
            {
                var (hasOlder, hasNewer) = Look(rows, row);
                sparesAny |= hasNewer;
                if (hasOlder)
                {
                    piece = (piece?.FromNs ?? rows.Times[row], rows.Times[row]);
                    Rest.Add(series, rows, row, from: through + 1);
                }
                else if (hasNewer)
                {
                    End();
                }
            }
        }

        End();
        return pieces;

        void End()
        {
            if (piece is var (from, to))
            {
                pieces.Add(new CatalogRecord.DeletePoints([series.Number], from, to));
            }

            piece = null;
        }
    }

    private (bool HasOlder, bool HasNewer) Look(RowGroup rows, int row)
    {
        var (older, newer) = (false, false);
        foreach (var column in rows.Columns)
        {
            if (column.Has(row))
            {
                var isNewer = column.VersionAt(row) > through;
                (older, newer) = (older || !isNewer, newer || isNewer);
            }
        }

        return (older, newer);
    }
}
