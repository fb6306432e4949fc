using Trefoil.Sharding.Copies;

namespace Trefoil.TimeSeries.Sync;

/// <summary>What a <see cref="ShardSession"/> came to.</summary>
internal sealed class ShardReport
{
    /// <summary>Shards of which everything that was there has been brought, and their digests there. One without points
    /// is not among them.</summary>
    public SortedDictionary<int, ulong> Complete { get; } = [];

    /// <summary>Those of them that have points which the other side would not take, now or in an earlier
    /// session.</summary>
    public SortedSet<int> Refusing { get; } = [];

    /// <summary>Shards that were not equal.</summary>
    public int Differing { get; internal set; }

    /// <summary>Batches that were brought.</summary>
    public long Batches { get; internal set; }

    /// <summary>Their bytes.</summary>
    public long Bytes { get; internal set; }

    /// <summary>Points that were brought and not taken.</summary>
    public long Refused { get; internal set; }

    /// <summary>Why it ended before its time; null if it did not.</summary>
    public string? Failure { get; internal set; }

    /// <summary>Values that were brought as groups.</summary>
    internal long Values { get; set; }

    /// <summary>Of the shards that have points on the side that brings them.</summary>
    internal SortedDictionary<int, ShardSize> Sizes { get; } = [];
}

/// <summary>The values of a shard on both sides when a session began. Without groups, 1 stands for any.</summary>
internal readonly record struct ShardSize(long There, long Here)
{
    public bool IsFarBehind => Here < There && (Here <= There / 2 || There - Here >= RangeRefill.ManyItems);
}
