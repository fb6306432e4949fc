using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>What one flush does for the series index: it finds the bounds of series that were loaded without them, and
/// moves series that get no more points to the cold index.</summary>
/// <remarks>The store's owner plans it while no flush runs, and begins and ends it with the next flush.</remarks>
internal sealed class IndexUpkeep
{
    /// <summary>Bounds the time of a flush. It is more than a flush adds, so that the upkeep keeps pace.</summary>
    public const int MaxSeries = 40_000;

    /// <summary>Bounds the memory of the flush's last batch, which has each key several times.</summary>
    private const int MaxKeyBytes = 4 << 20;

    /// <summary>Less work waits for a flush that is due for its points.</summary>
    private const int WorthAFlush = 1000;

    /// <summary>A policy's series are searched this often in the time that one takes to become cold.</summary>
    private const int Searches = 24;

    private readonly Catalog _catalog;
    private readonly TimeSeriesOptions _options;
    private readonly Series[] _unmeasured;
    private readonly List<TimeBounds> _measured = [];
    private readonly List<Series> _idle = [];
    private ColdEntry[] _entries = [];
    private long _keyBytes;

    public IndexUpkeep(Catalog catalog, TimeSeriesOptions options, long nowNs)
    {
        (_catalog, _options, _unmeasured) = (catalog, options, catalog.TakeUnmeasured(MaxSeries));
        var step = Math.Max(1, options.ColdAfterNs / Searches);
        foreach (var policy in catalog.Databases.SelectMany(database => database.Policies))
        {
            // The newest point counts as the present, so that writing history does not evict what it still writes to.
            var present = (Int128)Math.Min(nowNs, policy.Ends.LastNs) / step * step;
            FindIdle(policy, long.CreateSaturating(present - options.ColdAfterNs));
        }
    }

    public bool IsDue => _unmeasured.Length >= WorthAFlush || HasManyIdle;

    /// <summary>The series that the flush puts into the cold index.</summary>
    public IEnumerable<Series> Cooled => _entries.Select(entry => entry.Series);

    private bool HasManyIdle => _idle.Count >= WorthAFlush || IsFull;

    private bool IsFull => _idle.Count >= MaxSeries || _keyBytes >= MaxKeyBytes;

    /// <summary>Whether this flush or the next can move many series to the cold index. New ones take two flushes.</summary>
    public bool MayCoolMany(long nowNs)
    {
        var ended = _catalog.Created.Where(series => series.Bounds.LastNs < nowNs - _options.ColdAfterNs);
        return HasManyIdle || ended.Take(WorthAFlush).Count() == WorthAFlush;
    }

    /// <param name="memtable">What the flush writes.</param>
    public void Begin(Memtable memtable)
    {
        var cooled = _idle.FindAll(series => IsUntouched(series, memtable));
        cooled.Sort((left, right) => left.Number - right.Number);
        _entries = [.. cooled.Select(
            series => new ColdEntry(series, series.Bounds, _catalog.SplitsSeries ? series.Shard : 0, series.IsInColdIndex))];
        foreach (var group in cooled.GroupBy(series => series.Measurement))
        {
            var measurement = group.Key;
            measurement.Cold = measurement.Cold.With([.. group]);
            measurement.Policy.MayHaveCold = true;
        }

        cooled.ForEach(series => series.IsInColdIndex = true);
    }

    /// <summary>On the flush's thread.</summary>
    public void Run(StoredGroups groups, ColdWriter writer)
    {
        foreach (var series in _unmeasured)
        {
            // No point is as early as the least time.
            _measured.Add(groups.StartAfter(series.Stored, long.MinValue) is { } firstNs
                ? new(firstNs, groups.LastUpTo(series.Stored, long.MaxValue).LastNs)
                : TimeBounds.None);
        }

        Array.ForEach(_entries, writer.Put);
    }

    /// <param name="memtable">What has come during the flush.</param>
    /// <param name="lsn">Of the next record.</param>
    public void End(Memtable memtable, ulong lsn)
    {
        foreach (var (series, bounds) in _unmeasured.Zip(_measured))
        {
            series.Know(bounds);
            series.Measurement.Policy.NoteEnd(series);
        }

        var cooled = Cooled.ToLookup(series => IsUntouched(series, memtable));
        _catalog.Evict([.. cooled[true]], kept: cooled[false], lsn);
    }

    private static bool IsUntouched(Series series, Memtable memtable) =>
        series.IsLive && memtable.Find(series) is null;

    private void FindIdle(Policy policy, long horizonNs)
    {
        if (policy.Ends.FirstNs >= horizonNs)
        {
            return;
        }

        var earliestNs = long.MaxValue;
        foreach (var series in _catalog.Series.In(policy).Where(series => series.HasBounds))
        {
            if (IsFull)
            {
                return;
            }

            earliestNs = Math.Min(earliestNs, series.Bounds.LastNs);
            if (series.Bounds.LastNs < horizonNs && series.Bounds.LastNs >= policy.CutoffNs)
            {
                _idle.Add(series);
                _keyBytes += series.Key.Length;
            }
        }

        policy.Ends = policy.Ends with { FirstNs = earliestNs };
    }
}
