namespace Trefoil.TimeSeries.Store;

/// <summary>Whole windows whose sums are wrong from an LSN on, until they are rebuilt from the points.</summary>
internal sealed class StaleRange(PolicyShard owner, TimeBounds times, ulong lsn)
{
    public PolicyShard Owner => owner;

    public TimeBounds Windows { get; } = times.Widened(SumCell.WindowBits);

    public ulong Lsn => lsn;
}

/// <summary>The stale ranges of a store. Any thread.</summary>
internal sealed class StaleSums
{
    /// <summary>More ranges of one policy and shard are replaced by their union.</summary>
    private const int MostRanges = 64;

    private readonly Dictionary<PolicyShard, List<StaleRange>> _ranges = [];

    public bool Any => _ranges.Count > 0;

    public void Add(PolicyShard owner, TimeBounds times, ulong lsn)
    {
        lock (_ranges)
        {
            var ranges = _ranges.GetValueOrDefault(owner) ?? (_ranges[owner] = []);
            if (ranges.Count == MostRanges)
            {
                times = ranges.Aggregate(times, (all, range) => all.Union(range.Windows));
                lsn = Math.Max(lsn, ranges.Max(range => range.Lsn));
                ranges.Clear();
            }

            ranges.Add(new StaleRange(owner, times, lsn));
        }
    }

    /// <summary>Those that exist at an LSN, in one shard or in all.</summary>
    public List<StaleRange> At(ulong lsn, int? shard = null)
    {
        lock (_ranges)
        {
            var owners = _ranges.Where(owner => (shard ?? owner.Key.Shard) == owner.Key.Shard);
            return [.. owners.SelectMany(owner => owner.Value).Where(range => range.Lsn <= lsn)];
        }
    }

    public void Remove(StaleRange range)
    {
        lock (_ranges)
        {
            if (_ranges.TryGetValue(range.Owner, out var ranges) && ranges.Remove(range) && ranges.Count == 0)
            {
                _ranges.Remove(range.Owner);
            }
        }
    }
}
