namespace Trefoil.TimeSeries.Store;

/// <summary>The times from one nanosecond to another, both included.</summary>
internal readonly record struct TimeBounds(long FirstNs, long LastNs)
{
    /// <summary>It overlaps everything, even <see cref="None"/>.</summary>
    public static TimeBounds All => new(long.MinValue, long.MaxValue);

    public static TimeBounds None => new(long.MaxValue, long.MinValue);

    public bool Overlaps(TimeBounds other) => FirstNs <= other.LastNs && LastNs >= other.FirstNs;

    public TimeBounds Union(TimeBounds other) => new(Math.Min(FirstNs, other.FirstNs), Math.Max(LastNs, other.LastNs));
}
