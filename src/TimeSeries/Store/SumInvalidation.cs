namespace Trefoil.TimeSeries.Store;

/// <summary>Notes what a change of the catalog does to the sums, before it is applied. For the store's writer.</summary>
internal sealed class SumInvalidation(Catalog catalog, ShardSums sums)
{
    /// <summary>If more than one series in so many loses points, reading the others costs about as much.</summary>
    private const int SubtractedShare = 4;

    public void Note(CatalogRecord record, ulong lsn)
    {
        switch (record)
        {
            case CatalogRecord.Place(var placement):
                catalog.Policies.ToList().ForEach(each => sums.Invalidate(each, TimeBounds.All, lsn, placement));
                break;
            case CatalogRecord.Expire(var number, var cutoffNs) when catalog.Find(number) is { } policy:
                sums.Invalidate(policy, new(cutoffNs, cutoffNs), lsn); // Earlier windows are simply left out.
                break;
            case CatalogRecord.KeepPolicy keep
                when catalog.Find(keep.Number) is { } policy && keep.Settings.KeepsLongerThan(policy.Settings):
                sums.Invalidate(policy, new(long.MinValue, policy.CutoffNs), lsn);
                break;
            case CatalogRecord.RenameConflicting(var loser) when catalog.Find(loser.Policy) is { } policy:
                sums.Invalidate(policy, TimeBounds.All, lsn);
                break;
            case CatalogRecord.KeepField field when catalog.Find(field.Policy) is { } policy
                && policy.Find(field.Measurement)?.Find(field.Field) is { } known && known.Type != field.Type:
                sums.Invalidate(policy, TimeBounds.All, lsn);
                break;
        }
    }

    /// <summary>A small removal is subtracted. After a large one, its shards and times are rebuilt in the background.</summary>
    public void Note(Series[] losing, TimeBounds times, ulong lsn, Removals removals)
    {
        foreach (var group in losing.Where(series => !Lost(series).IsEmpty).GroupBy(series => series.Measurement.Policy))
        {
            var isSubtracted = SubtractedShare * (long)group.Count() <= group.Key.SeriesCount
                && removals.TryReserve(group.Sum(Windows));
            group.Key.LastRemovalLsn = lsn;
            foreach (var series in group)
            {
                removals.Add(new(series, times, lsn, isSubtracted));
            }

            foreach (var shard in isSubtracted ? [] : group.GroupBy(PolicyShard.Of))
            {
                sums.Stale.Add(shard.Key, shard.Select(Lost).Aggregate((all, one) => all.Union(one)), lsn);
            }
        }

        TimeBounds Lost(Series series) => series.Bounds.Within(times).Within(series.Measurement.Policy.Kept);

        long Windows(Series series) => 1 + Math.Min(
            (Lost(series).LastNs >> SumCell.WindowBits) - (Lost(series).FirstNs >> SumCell.WindowBits),
            sums.MostWindowsOf(PolicyShard.Of(series)));
    }
}
