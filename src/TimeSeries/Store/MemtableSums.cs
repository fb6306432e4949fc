using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Computes how a memtable changes the sums: it adds its values, and subtracts those that it replaces or
/// removes. Only series with a removal, or with a point out of order, need any earlier rows. One thread.</summary>
/// <param name="earlier">The rows as they were before the changes.</param>
/// <param name="grain">Chooses the cells.</param>
/// <param name="countedLsn">Unless it is 0, only later points count. No removal may have come with those.</param>
internal sealed class MemtableSums(SeriesRows earlier, SumGrain grain, ulong countedLsn = 0)
{
    private readonly SumChanges _changes = new(grain);
    private readonly MemtableRows _chain = new(keepsVersions: true) { SkippedLsn = countedLsn };

    /// <summary>The changes up to an LSN, in one shard or in all.</summary>
    public SumChanges Of(Memtable memtable, ulong lsn, int? shard)
    {
        var removals = countedLsn == 0 ? memtable.Removals.Through(lsn) : [];
        foreach (var chain in memtable.All.Where(chain => IsWanted(chain.Series) && chain.Series.IsAt(lsn)))
        {
            _chain.Load(memtable, chain, lsn);
            var (series, rows) = (chain.Series, _chain.Rows);
            _changes.Add(series, new(rows, rows.FirstAt(0, series.Measurement.Policy.CutoffNs), rows.Count));
            if (removals.Remove(series.Number, out var own) || series.LastOutOfOrder >= memtable.Number)
            {
                Subtract(series, rows, own ?? []);
            }
        }

        foreach (var own in removals.Values.Where(own => IsWanted(own[^1].Series)))
        {
            Subtract(own[^1].Series, _chain.Rows.Emptied(), own);
        }

        return _changes;

        bool IsWanted(Series series) => (shard ?? series.Shard) == series.Shard;
    }

    private void Subtract(Series series, RowGroup added, List<Removal> removals)
    {
        var written = added.Count > 0 ? new TimeBounds(added.Times[0], added.Times[^1]) : TimeBounds.None;
        var subtracted = removals.FindAll(removal => removal.IsSubtracted);
        var times = subtracted.Aggregate(written, (all, removal) => all.Union(removal.Times));
        foreach (var rows in times.IsEmpty ? [] : earlier.Read(series, times.FirstNs, times.LastNs, IsAffected))
        {
            _changes.Subtract(series, rows, IsLost);
        }

        bool IsAffected(GroupExtent group) => added.FirstAt(0, group.StartNs) < added.FirstAfter(0, group.LastNs)
            || subtracted.Exists(removal => removal.Times.Overlaps(new(group.StartNs, group.LastNs)));

        // The first removal decides, so that a value is not subtracted from a window that was summed anew without it.
        bool IsLost(RowColumn column, long timeNs)
        {
            foreach (var removal in removals)
            {
                if (removal.Times.Contains(timeNs))
                {
                    return removal.IsSubtracted;
                }
            }

            return added.Has(column.Field, timeNs);
        }
    }
}
