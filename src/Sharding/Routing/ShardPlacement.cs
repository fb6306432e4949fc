namespace Trefoil.Sharding.Routing;

/// <summary>Which shard a point is in: fixed as long as there are points, since it says where they are.</summary>
/// <remarks>
/// Shard numbers are 0..<paramref name="ShardCount"/> − 1. Divisions of times are floored, so that times before 1970 fall in buckets of their own.
/// </remarks>
/// <param name="Strategy">What decides.</param>
/// <param name="ShardCount">1..<see cref="ClusterFile.MaxShards"/>.</param>
internal sealed record ShardPlacement(ShardingStrategy Strategy, int ShardCount)
{
    /// <summary>Points of one series may be in different shards.</summary>
    public bool SplitsSeries => Strategy is ShardingStrategy.ByTime or ShardingStrategy.Composite;

    /// <summary>The shard of a point.</summary>
    /// <param name="measurement"><see cref="Primitives.Hash64"/> of the measurement's name in UTF-8.</param>
    /// <param name="series">The series' id: the same hash of its key.</param>
    /// <param name="timeNs">Nanoseconds since 1970.</param>
    public int ShardOf(ulong measurement, ulong series, long timeNs) => Strategy switch
    {
        ShardingStrategy.BySeries => Of(series),
        ShardingStrategy.ByMeasurement => Of(measurement),
        ShardingStrategy.ByTime(var duration) => Of(timeNs, duration),
        ShardingStrategy.Composite(var duration) => (Of(series) + Of(timeNs, duration)) % ShardCount,
        _ => throw new InvalidOperationException($"No such strategy: {Strategy}"),
    };

    private int Of(ulong hash) => (int)(hash % (ulong)ShardCount);

    private int Of(long timeNs, long durationNs)
    {
        var bucket = (timeNs / durationNs) - (timeNs % durationNs < 0 ? 1 : 0);
        var shard = (int)(bucket % ShardCount);
        return shard < 0 ? shard + ShardCount : shard;
    }
}
