namespace Trefoil.TimeSeries.Store;

/// <summary>The times from one nanosecond to another, both included.</summary>
internal readonly record struct TimeBounds(long FirstNs, long LastNs)
{
    /// <summary>It overlaps everything, even <see cref="None"/>.</summary>
    public static TimeBounds All => new(long.MinValue, long.MaxValue);

    public static TimeBounds None => new(long.MaxValue, long.MinValue);

    public bool IsEmpty => FirstNs > LastNs;

    /// <summary>The period of 2^<paramref name="bits"/> ns that a time is in.</summary>
    public static TimeBounds Around(long timeNs, int bits) => new TimeBounds(timeNs, timeNs).Widened(bits);

    /// <summary>To whole periods of 2^<paramref name="bits"/> ns.</summary>
    public TimeBounds Widened(int bits) => new(FirstNs >> bits << bits, LastNs | ((1L << bits) - 1));

    public bool Contains(long timeNs) => timeNs >= FirstNs && timeNs <= LastNs;

    public TimeBounds Within(TimeBounds other) => new(Math.Max(FirstNs, other.FirstNs), Math.Min(LastNs, other.LastNs));

    public bool Overlaps(TimeBounds other) => FirstNs <= other.LastNs && LastNs >= other.FirstNs;

    public TimeBounds Union(TimeBounds other) => new(Math.Min(FirstNs, other.FirstNs), Math.Max(LastNs, other.LastNs));
}
