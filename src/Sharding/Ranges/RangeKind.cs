namespace Trefoil.Sharding.Ranges;

/// <summary>What members keep in ranges: each kind has a map of its own, and members of its own.</summary>
internal enum RangeKind : byte
{
    /// <summary>By subject. Ranges are split and merged by size.</summary>
    Assertions,

    /// <summary>By <see cref="Routing.ShardPlacement"/>. Each shard is one range for ever.</summary>
    TimeSeries,
}
