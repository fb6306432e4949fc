namespace Trefoil.TimeSeries.Store;

/// <summary>How far a series has come, in versions and in time: tells of most points that nothing newer can be there, without a look. For the writer only.</summary>
/// <param name="version">No value of the series has a higher one.</param>
/// <param name="knowsLast">It is new, so there are no times besides those that <see cref="Take"/> is told.</param>
internal sealed class SeriesFront(ulong version, bool knowsLast)
{
    private ulong _newest; // LSN of the record that brought it
    private long _lastNs = long.MinValue;

    /// <summary>No value of the series has a higher one.</summary>
    public ulong Version { get; private set; } = version;

    /// <summary>Whether the last time of what is sealed was looked up, or there was nothing.</summary>
    public bool KnowsLast { get; private set; } = knowsLast;

    /// <summary>Takes note of a point; false if the series may have something newer at its time.</summary>
    /// <remarks>The first point of a record decides for all that follow: among those of one record the last counts, as on a node by itself.</remarks>
    public bool Take(ulong version, ulong lsn, long timeNs)
    {
        if (version > Version)
        {
            (Version, _newest) = (version, lsn);
        }

        var isNews = _newest == lsn || (KnowsLast && timeNs > _lastNs);
        _lastNs = Math.Max(_lastNs, timeNs);
        return isNews;
    }

    /// <summary>The last time of what was sealed when the store was opened, or later; <see cref="long.MinValue"/> if nothing was.</summary>
    public void Know(long sealedNs)
    {
        _lastNs = Math.Max(_lastNs, sealedNs);
        KnowsLast = true;
    }
}
