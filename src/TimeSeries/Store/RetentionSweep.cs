namespace Trefoil.TimeSeries.Store;

/// <summary>One flush's removal of a policy's expired groups. The store's owner creates it and ends it.</summary>
internal sealed class RetentionSweep
{
    private readonly Policy _policy;
    private readonly long _cutoffNs;
    private readonly Series[] _hot;
    private readonly Measurement[] _cold;
    private bool _isUnfinished;

    public RetentionSweep(Policy policy, SeriesTable inMemory)
    {
        (_policy, _cutoffNs) = (policy, policy.SweptNs = policy.CutoffNs);
        _hot = [.. inMemory.In(policy).Where(series => !series.HasBounds || series.Bounds.Overlaps(Expired))];
        _cold = [.. policy.Measurements.Where(measurement => measurement.Cold.MayHave(Expired))];
    }

    /// <summary>The series that have no point left. One may come twice.</summary>
    public List<Series> Emptied { get; } = [];

    public Policy Policy => _policy;

    /// <summary>The retention was extended while it ran, so it has removed points that counted again.</summary>
    public bool WasOvertaken => _policy.CutoffNs < _cutoffNs;

    public TimeBounds Expired => new(long.MinValue, _cutoffNs - 1);

    /// <summary>On the flush's thread.</summary>
    public void Run(SeriesFlusher flusher, ColdReader index, Memtable memtable)
    {
        Sweep(_hot, flusher, memtable);
        var cold = _cold.SelectMany(measurement => index.Candidates(measurement, null, Expired));
        foreach (var some in cold.Chunk(IndexUpkeep.MaxSeries))
        {
            if (Emptied.Count >= IndexUpkeep.MaxSeries)
            {
                _isUnfinished = true;
                return;
            }

            Sweep(some, flusher, memtable);
        }

        // What this flush writes is swept by the next.
        _isUnfinished = Array.Exists(_hot, series => MayHaveEnded(series) && memtable.Find(series) is not null);
    }

    /// <summary>True if another sweep is needed.</summary>
    public bool End()
    {
        _policy.SweptNs = _isUnfinished ? long.MinValue : _policy.SweptNs;
        return _isUnfinished;
    }

    private bool MayHaveEnded(Series series) => !series.HasBounds || series.Bounds.LastNs < _cutoffNs;

    /// <summary>In the order of the store, which takes steps where any other order takes seeks.</summary>
    private void Sweep(Series[] all, SeriesFlusher flusher, Memtable memtable) => Emptied.AddRange(
        all.OrderBy(series => series.Number).Where(series => flusher.Sweep(series, _cutoffNs) && memtable.Find(series) is null));
}
