using System.Collections.Concurrent;

namespace Trefoil.TimeSeries.Store;

/// <summary>What changed in the series index from the start of one flush to the start of the next.</summary>
/// <remarks>A reader holds the oldest epoch that its snapshot may lack, and through it all later ones. The writer
/// changes it, and any thread reads.</remarks>
/// <param name="firstSeries">The number of the first series that is created in it.</param>
internal sealed class IndexEpoch(int firstSeries)
{
    private readonly ConcurrentDictionary<int, Series> _dropped = new(concurrencyLevel: 1, capacity: 1);
    private volatile Series[] _evicted = [];
    private volatile IndexEpoch? _next;

    public int FirstSeries => firstSeries;

    public IndexEpoch Last => _next?.Last ?? this;

    /// <summary>The series that have left memory with the flush of this epoch or a later one.</summary>
    public IEnumerable<Series> Evicted
    {
        get
        {
            for (var epoch = this; epoch is not null; epoch = epoch._next)
            {
                foreach (var series in epoch._evicted)
                {
                    yield return series;
                }
            }
        }
    }

    /// <summary>A series of the cold index that was dropped in this epoch or a later one.</summary>
    public Series? FindDropped(int number)
    {
        for (var epoch = this; epoch is not null; epoch = epoch._next)
        {
            if (epoch._dropped.TryGetValue(number, out var series))
            {
                return series;
            }
        }

        return null;
    }

    public void Drop(Series series) => _dropped[series.Number] = series;

    public void Evict(Series[] series) => _evicted = series;

    public void End(int nextSeries) => _next = new IndexEpoch(nextSeries);
}
