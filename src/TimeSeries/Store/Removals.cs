using System.Collections.Concurrent;

namespace Trefoil.TimeSeries.Store;

/// <summary>A series has lost its points of some times, or has been dropped.</summary>
/// <param name="Series">As it was then.</param>
/// <param name="Times">Of the points.</param>
/// <param name="Lsn">Of the record.</param>
/// <param name="IsSubtracted">Their values are subtracted from the sums. Otherwise their windows are summed anew.</param>
internal readonly record struct Removal(Series Series, TimeBounds Times, ulong Lsn, bool IsSubtracted);

/// <summary>The removals that came with one memtable. The writer adds them, and any thread reads.</summary>
internal sealed class Removals
{
    /// <summary>Bounds what a flush reads in order to subtract it. The unit is one window of one series.</summary>
    private const long MostWindows = 20_000;

    private readonly ConcurrentQueue<Removal> _all = new();
    private long _windows;

    /// <summary>False if so many more windows cannot be subtracted.</summary>
    public bool TryReserve(long windows)
    {
        var fits = _windows + windows <= MostWindows;
        _windows += fits ? windows : 0;
        return fits;
    }

    public void Add(Removal removal) => _all.Enqueue(removal);

    public void Clear() => _all.Clear();

    /// <summary>By the number of their series, and in the order in which they came.</summary>
    public Dictionary<int, List<Removal>> Through(ulong lsn) => _all.TakeWhile(removal => removal.Lsn <= lsn)
        .GroupBy(removal => removal.Series.Number).ToDictionary(series => series.Key, series => series.ToList());
}
