namespace Trefoil.TimeSeries.Query;

/// <summary>The intervals of GROUP BY time(). Without an interval there is one window: the whole range.</summary>
/// <param name="intervalNs">How long each is; 0 without GROUP BY time().</param>
/// <param name="offsetNs">Where they begin, counted from 1970 (of the zone's clock).</param>
/// <param name="zone">Whose days and hours they are; null is UTC.</param>
/// <param name="fromNs">The first time that is asked for.</param>
/// <param name="toNs">The last time that is asked for.</param>
internal sealed class Windows(long intervalNs, long offsetNs, TimeZoneInfo? zone, long fromNs, long toNs)
{
    private const long NsPerTick = 100;

    public long Interval => intervalNs;

    public long Offset => offsetNs;

    public TimeZoneInfo? Zone => zone;

    public bool HasInterval => intervalNs > 0;

    public long From => fromNs;

    public long To => toNs;

    /// <summary>How many intervals there are; 0 without any, or if only the points say where they begin.</summary>
    public Int128 Count => HasInterval && fromNs > TimeRange.Earliest && toNs >= fromNs
        ? (((Int128)At(toNs).Start - At(fromNs).Start) / intervalNs) + 1
        : 0;

    /// <summary>The same windows over another range.</summary>
    public Windows Over(long from, long to) => new(intervalNs, offsetNs, zone, from, to);

    /// <summary>The window with a time in it: its first time, and the first after it.</summary>
    /// <remarks>When clocks change, the window of that hour or day is an hour longer or shorter, and its neighbours keep their place on the clock.</remarks>
    public (long Start, long End) At(long time)
    {
        if (intervalNs == 0)
        {
            return (fromNs, toNs == long.MaxValue ? toNs : toNs + 1);
        }

        var t = time - offsetNs;
        var shift = ZoneOffset(t);
        var into = (t + shift) % intervalNs;
        into += into < 0 ? intervalNs : 0;
        var start = TimeRange.Earliest + into >= t ? TimeRange.Earliest : t - into;
        var left = intervalNs - into;
        var end = TimeRange.Latest - left <= t ? TimeRange.Latest : t + left;
        if (zone is not null)
        {
            var change = shift - ZoneOffset(start);
            start += change != 0 && Math.Abs(change) < intervalNs ? change : 0;
            var endShift = ZoneOffset(end);
            change = shift - endShift;
            end += change != 0 && Math.Abs(change) < intervalNs && (change > 0 || ZoneOffset(end + change) == endShift) ? change : 0;
        }

        return (start + offsetNs, end + offsetNs);
    }

    /// <summary>The window with a time in it, found faster if it is the one after <paramref name="end"/>, as it mostly is.</summary>
    public (long Start, long End) After(long end, long time) =>
        zone is null && intervalNs > 0 && time >= end && end > TimeRange.Earliest && end < TimeRange.Latest - intervalNs && time < end + intervalNs ? (end, end + intervalNs) : At(time);

    /// <summary>The zone's clock less UTC, in nanoseconds.</summary>
    public long ZoneOffset(long time) =>
        zone is null ? 0 : zone.GetUtcOffset(DateTime.UnixEpoch.AddTicks((long)Math.Floor((decimal)time / NsPerTick))).Ticks * NsPerTick;
}
