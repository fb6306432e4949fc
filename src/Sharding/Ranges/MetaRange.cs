namespace Trefoil.Sharding.Ranges;

/// <summary>The map of all ranges of a kind: for each subject, who keeps the assertions about it; or who keeps which shard of time series. Immutable.</summary>
/// <remarks>
/// <para>The map of a topology covers each shard's key space exactly once (<see cref="IsWhole"/>). One that was pieced together from what somebody heard may
/// have gaps, where nothing is known.</para>
/// <para><see cref="Merge(MetaRange)"/> is the pointwise maximum: of each key the descriptor with the highest generation. So it does not matter in which
/// order, how often or by whom the news comes, and maps that know the same are equal to the byte.</para>
/// </remarks>
internal sealed class MetaRange : IEquatable<MetaRange>
{
    /// <summary>Most shards of a cluster; their number is fixed when the ranges are defined.</summary>
    public const int MaxShards = 1024;

    /// <summary>Most ranges of a cluster; a further split is refused. The map is part of every snapshot of the topology.</summary>
    public const int MaxRanges = 4096;

    /// <summary>By shard: ascending, apart, and no two that touch have the same content.</summary>
    private readonly RangeDescriptor[][] _shards;

    internal MetaRange(RangeDescriptor[][] shards)
    {
        _shards = shards;
        Count = shards.Sum(ranges => ranges.Length);
    }

    /// <summary>No shard: nobody keeps assertions.</summary>
    public static MetaRange None { get; } = new([]);

    /// <summary>0, or 1..<see cref="MaxShards"/>.</summary>
    public int ShardCount => _shards.Length;

    /// <summary>How many ranges there are.</summary>
    public int Count { get; }

    /// <summary>All ranges, by shard and bounds.</summary>
    public IEnumerable<RangeDescriptor> Ranges => _shards.SelectMany(ranges => ranges);

    /// <summary>True when each shard's key space is covered exactly once, by ranges with ids of their own.</summary>
    public bool IsWhole => _shards.All(IsCovered) && Ranges.DistinctBy(range => range.Id).Count() == Count;

    /// <summary>The range that the subject is in; null where there is none, or it is not known. O(log ranges).</summary>
    public RangeDescriptor? Find(ReadOnlySpan<byte> subject)
    {
        if (_shards.Length == 0)
        {
            return null;
        }

        var ranges = _shards[SubjectShard.Of(subject, _shards.Length)];
        var (low, high) = (0, ranges.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            if (ranges[middle].Start.Span.SequenceCompareTo(subject) <= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return high >= 0 && ranges[high].Contains(subject) ? ranges[high] : null;
    }

    /// <summary>The range with this id, or null. O(ranges).</summary>
    public RangeDescriptor? Find(ulong id)
    {
        foreach (var ranges in _shards)
        {
            foreach (var range in ranges)
            {
                if (range.Id == id)
                {
                    return range;
                }
            }
        }

        return null;
    }

    /// <summary>The ranges of a shard (0..<see cref="ShardCount"/> − 1), ascending.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such shard.</exception>
    public IReadOnlyList<RangeDescriptor> Of(int shard)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(shard);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(shard, _shards.Length);
        return _shards[shard];
    }

    /// <summary>The ranges that may have subjects beginning with these bytes, by shard and bounds; all for an empty prefix.</summary>
    public IReadOnlyList<RangeDescriptor> Overlapping(ReadOnlySpan<byte> prefix)
    {
        var found = new List<RangeDescriptor>();
        foreach (var ranges in _shards)
        {
            foreach (var range in ranges)
            {
                if (range.Overlaps(prefix))
                {
                    found.Add(range);
                }
            }
        }

        return found;
    }

    /// <summary>What both maps know together: commutative, associative, idempotent.</summary>
    /// <exception cref="ArgumentException">The maps have different numbers of shards: they are not of one cluster.</exception>
    public MetaRange Merge(MetaRange other)
    {
        if (ReferenceEquals(this, other) || other.ShardCount == 0)
        {
            return this;
        }

        if (ShardCount == 0)
        {
            return other;
        }

        if (ShardCount != other.ShardCount)
        {
            throw new ArgumentException($"A map of {other.ShardCount} shards does not merge with one of {ShardCount}", nameof(other));
        }

        RangeDescriptor[][] shards = [.. _shards.Zip(other._shards, RangeMerge.Of)];
        return shards.SequenceEqual(_shards) ? this : shards.SequenceEqual(other._shards) ? other : new MetaRange(shards);
    }

    /// <summary>This map and one more descriptor, from whoever knows it.</summary>
    /// <exception cref="ArgumentException">The map has no such shard.</exception>
    public MetaRange Merge(RangeDescriptor news)
    {
        if ((uint)news.Shard >= (uint)_shards.Length)
        {
            throw new ArgumentException($"There is no shard {news.Shard} of {_shards.Length}", nameof(news));
        }

        var merged = RangeMerge.Of(_shards[news.Shard], [news]);
        if (ReferenceEquals(merged, _shards[news.Shard]))
        {
            return this;
        }

        var shards = _shards.ToArray();
        shards[news.Shard] = merged;
        return new MetaRange(shards);
    }

    /// <inheritdoc/>
    public bool Equals(MetaRange? other) =>
        ReferenceEquals(this, other) || (other is not null && ShardCount == other.ShardCount && Count == other.Count && Ranges.SequenceEqual(other.Ranges));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as MetaRange);

    /// <inheritdoc/>
    public override int GetHashCode() => (ShardCount * 31) + Count;

    /// <summary>With other ranges in the place of <paramref name="count"/> ones from <paramref name="first"/> on.</summary>
    internal MetaRange Replace(RangeDescriptor first, int count, params RangeDescriptor[] by)
    {
        var ranges = _shards[first.Shard];
        var position = Array.IndexOf(ranges, first);
        var shards = _shards.ToArray();
        shards[first.Shard] = [.. ranges[..position], .. by, .. ranges[(position + count)..]];
        return new MetaRange(shards);
    }

    /// <summary>Each range as <paramref name="change"/> has it: owners and generation, never bounds.</summary>
    internal MetaRange Select(Func<RangeDescriptor, RangeDescriptor> change) => new([.. _shards.Select(ranges => ranges.Select(change).ToArray())]);

    private static bool IsCovered(RangeDescriptor[] ranges)
    {
        var covered = ranges.Length > 0 && ranges[0].Start.IsEmpty && ranges[^1].End.IsEmpty;
        for (var i = 1; covered && i < ranges.Length; i++)
        {
            covered = ranges[i].Start.Span.SequenceCompareTo(ranges[i - 1].Start.Span) > 0 && ranges[i].Start.Span.SequenceEqual(ranges[i - 1].End.Span);
        }

        return covered;
    }
}
