namespace Trefoil.TimeSeries.Store;

/// <summary>The sums and the points of a store at one commit. One thread at a time; dispose it.</summary>
internal sealed class SumView(StoreReader reader, SumTable table) : IDisposable
{
    public SumTable Table => table;

    /// <summary>Those that may have values, ascending.</summary>
    public IEnumerable<int> Shards => table.Owners.Select(owner => owner.Shard).Distinct().Order();

    public ulong Lsn => reader.Lsn;

    public SeriesRows Rows => field ??= reader.Rows();

    public IEnumerable<Policy> Policies => reader.Databases.SelectMany(database => database.Policies);

    public IEnumerable<Series> SeriesOf(Policy policy, int shard, TimeBounds times) =>
        reader.FinderOf(new HashSet<int> { shard }).ByNumber(policy, times.Within(policy.Kept));

    /// <summary>Sums by periods of time, each under its first nanosecond. Periods without values are left out.</summary>
    public SortedDictionary<long, DigestSum> Sums(SumQuery query)
    {
        var sums = new Dictionary<long, DigestSum>();
        foreach (var policy in Policies)
        {
            var windows = query.Windows.Within(policy.Kept.Widened(SumCell.WindowBits));
            foreach (var (startNs, page) in table.PagesOf(new(policy.Number, query.Shard)))
            {
                var times = TimeBounds.Around(startNs, SumPage.Bits);
                if (query.Bits >= SumPage.Bits && times.Within(windows) == times && page.Total.Highest <= query.Through)
                {
                    query.AddTo(sums, startNs, page.Total);
                }
                else if (times.Overlaps(windows))
                {
                    Add(sums, query, policy, Array.FindAll(page.Cells, cell => windows.Contains(cell.Key.StartNs)));
                }
            }
        }

        return new(sums.Where(sum => sum.Value.Count > 0).ToDictionary());
    }

    public void Dispose() => reader.Dispose();

    /// <summary>The times whose cells cannot answer a query, joined where no other cell lies between them.</summary>
    private static List<TimeBounds> Unknown(KeyValuePair<SumCell, DigestSum>[] cells, SumQuery query)
    {
        var ranges = new List<TimeBounds>();
        if (!Array.Exists(cells, IsTooCoarse))
        {
            return ranges;
        }

        var unsliced = cells.Where(cell => cell.Key.IsWindow).Select(cell => cell.Key.StartNs).ToHashSet();
        var followsUnknown = false;
        foreach (var period in cells.GroupBy(cell => PeriodOf(cell.Key)).OrderBy(period => period.Key.FirstNs))
        {
            var isUnknown = period.Any(IsTooCoarse);
            if (isUnknown && followsUnknown)
            {
                ranges[^1] = ranges[^1].Union(period.Key);
            }
            else if (isUnknown)
            {
                ranges.Add(period.Key);
            }

            followsUnknown = isUnknown;
        }

        return ranges;

        bool IsTooCoarse(KeyValuePair<SumCell, DigestSum> cell) =>
            cell.Key.Bits > query.Bits || (cell.Key.Version == 0 && cell.Value.Highest > query.Through);

        TimeBounds PeriodOf(SumCell cell) =>
            TimeBounds.Around(cell.StartNs, unsliced.Contains(cell.WindowNs) ? SumCell.WindowBits : SumCell.SliceBits);
    }

    private void Add(
        Dictionary<long, DigestSum> sums, SumQuery query, Policy policy, KeyValuePair<SumCell, DigestSum>[] cells)
    {
        var unknown = Unknown(cells, query);
        foreach (var (cell, sum) in cells)
        {
            if (cell.Version <= query.Through && !unknown.Exists(times => times.Contains(cell.StartNs)))
            {
                query.AddTo(sums, cell.StartNs, sum);
            }
        }

        var hash = unknown.Count > 0 ? PointHash.OfPolicy(policy.Database.Name, policy.Settings.Name) : 0;
        foreach (var times in unknown)
        {
            foreach (var series in SeriesOf(policy, query.Shard, times))
            {
                query.AddTo(sums, PointHash.OfSeries(hash, series.Id), Rows.Read(series, times.FirstNs, times.LastNs));
            }
        }
    }
}
