namespace Trefoil.TimeSeries.Store;

/// <summary>Reads the points of stale ranges, one shard at a time, and corrects their sums. Any thread.</summary>
/// <remarks>A correction is the difference between the points and the sums of one view, so it stays right however many
/// flushes follow. The work is done in short steps, which any caller continues, so none is lost to a timeout.</remarks>
internal sealed class SumRebuild(ShardSums sums, Func<StoreReader> open, Func<ulong> committed) : IDisposable
{
    private const int RowsPerStep = 100_000;

    /// <summary>Finding the groups of a series costs as much as reading so many rows.</summary>
    private const int RowsPerSeries = 100;

    private readonly Lock _gate = new();
    private volatile IEnumerator<int>? _work;
    private bool _isDisposed;

    /// <summary>It holds a snapshot until someone finishes its work.</summary>
    public bool IsUnderWay => _work is not null;

    public bool IsDue(int? shard = null) => (shard is null && IsUnderWay)
        || (sums.IsActive && sums.Stale.Any && sums.Stale.At(committed(), shard).Count > 0);

    /// <summary>Returns when the sums of a shard, or of all, are right for everything committed before the call.</summary>
    public void Finish(int? shard, CancellationToken cancel)
    {
        sums.Activate();
        while (IsDue(shard))
        {
            cancel.ThrowIfCancellationRequested();
            Step(shard);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _work?.Dispose();
        }
    }

    /// <summary>In order, with those that overlap joined.</summary>
    private static List<TimeBounds> Disjoint(IEnumerable<StaleRange> ranges)
    {
        var joined = new List<TimeBounds>();
        foreach (var windows in ranges.Select(range => range.Windows).OrderBy(windows => windows.FirstNs))
        {
            if (joined is [.., var last] && last.Overlaps(windows))
            {
                joined[^1] = last.Union(windows);
            }
            else
            {
                joined.Add(windows);
            }
        }

        return joined;
    }

    private void Step(int? shard)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _work ??= Rebuild(shard).GetEnumerator();
            for (var rows = 0; rows < RowsPerStep; rows += _work.Current)
            {
                if (!_work.MoveNext())
                {
                    _work = null;
                    return;
                }
            }
        }
    }

    /// <summary>Yields the number of rows after each piece of work.</summary>
    private IEnumerable<int> Rebuild(int? wanted)
    {
        if (sums.Stale.At(committed(), wanted).GroupBy(range => range.Owner.Shard).FirstOrDefault() is not { } shard)
        {
            yield break;
        }

        using var view = sums.View(open, shard.Key);
        var policies = view.Policies.ToDictionary(policy => policy.Number);
        foreach (var ranges in shard.GroupBy(range => range.Owner))
        {
            var correction = new SumChanges(sums.Grain);
            if (policies.TryGetValue(ranges.Key.Policy, out var policy))
            {
                foreach (var rows in Disjoint(ranges).SelectMany(times => Read(view, policy, shard.Key, times, correction)))
                {
                    yield return rows;
                }
            }

            sums.Correct(correction, ranges);
        }
    }

    private IEnumerable<int> Read(SumView view, Policy policy, int shard, TimeBounds windows, SumChanges correction)
    {
        var owner = new PolicyShard(policy.Number, shard);
        var found = view.SeriesOf(policy, shard, windows);
        if (policy.LastRemovalLsn > view.Lsn)
        {
            // A series that was dropped since the view was taken may not have been found.
            sums.Stale.Add(owner, windows, policy.LastRemovalLsn);
        }

        correction.Subtract(view.Table, owner, windows);
        foreach (var series in found)
        {
            foreach (var rows in view.Rows.Read(series, windows.FirstNs, windows.LastNs))
            {
                correction.Add(series, rows);
                yield return rows.End - rows.Start;
            }

            yield return RowsPerSeries;
        }
    }
}
