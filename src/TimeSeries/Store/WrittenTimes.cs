namespace Trefoil.TimeSeries.Store;

/// <summary>Which times have been written with which versions. For the store's writer.</summary>
/// <remarks>A node that lags gets batches out of order. If it had to search the stored points for each, it would never
/// catch up. This shows for most that no newer write has their times.</remarks>
/// <param name="storedVersion">The highest version when the store was opened.</param>
internal sealed class WrittenTimes(ulong storedVersion)
{
    private const int MostWrites = 4096;

    private readonly List<Write> _writes = [];

    public void Add(ulong version, TimeBounds times)
    {
        if (_writes.Count == MostWrites)
        {
            JoinOlderHalf();
        }

        _writes.Add(new(version, times));
    }

    /// <summary>False if every stored value within these times has a lower version.</summary>
    public bool MayHaveNewer(ulong version, TimeBounds times) =>
        version <= storedVersion || _writes.Exists(write => write.Version >= version && write.Times.Overlaps(times));

    private void JoinOlderHalf()
    {
        _writes.Sort(static (left, right) => left.Version.CompareTo(right.Version));
        for (var i = 0; i < MostWrites / 4; i++)
        {
            var (older, newer) = (_writes[2 * i], _writes[(2 * i) + 1]);
            _writes[i] = newer with { Times = older.Times.Union(newer.Times) };
        }

        _writes.RemoveRange(MostWrites / 4, MostWrites / 4);
    }

    private readonly record struct Write(ulong Version, TimeBounds Times);
}
