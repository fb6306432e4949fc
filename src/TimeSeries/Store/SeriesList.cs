namespace Trefoil.TimeSeries.Store;

/// <summary>Series in the order they came: one thread adds, any thread reads what was there when it looked.</summary>
/// <param name="tagValue">What its series have in common, in a <see cref="TagIndex"/>.</param>
internal sealed class SeriesList(string tagValue = "")
{
    private Series[] _series = [];
    private int _count;
    private Series[] _sorted = []; // what was there when somebody asked last

    public string TagValue => tagValue;

    /// <summary>All so far. Those dropped are among them until the list is built anew.</summary>
    public ReadOnlySpan<Series> All
    {
        get
        {
            // The count first: an array read after it has at least so many.
            var count = Volatile.Read(ref _count);
            return Volatile.Read(ref _series).AsSpan(0, count);
        }
    }

    /// <summary>All so far in the order of <see cref="Series.Compare"/>, which is remembered: only those that came since are sorted.</summary>
    public Series[] InOrder
    {
        get
        {
            var sorted = Volatile.Read(ref _sorted);
            if (sorted.Length >= Volatile.Read(ref _count))
            {
                return sorted;
            }

            var all = All.ToArray();
            all.AsSpan(sorted.Length).Sort(Series.Compare);

            // Merged in place: the new ones are at the end, ahead of what is written.
            var added = all.AsSpan(sorted.Length);
            var (i, j) = (0, 0);
            for (var at = 0; at < all.Length; at++)
            {
                all[at] = j == added.Length || (i < sorted.Length && Series.Compare(sorted[i], added[j]) <= 0) ? sorted[i++] : added[j++];
            }

            Volatile.Write(ref _sorted, all);
            return all;
        }
    }

    public void Add(Series series)
    {
        if (_count == _series.Length)
        {
            var larger = new Series[Math.Max(1, 2 * _count)];
            _series.CopyTo(larger, 0);
            Volatile.Write(ref _series, larger);
        }

        _series[_count] = series;
        Volatile.Write(ref _count, _count + 1);
    }
}
