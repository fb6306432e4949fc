using Trefoil.Primitives;

namespace Trefoil.Sharding.Ranges;

/// <summary>Decides when a range is split and when two are merged: at every owner, of whom one has the word for each range.</summary>
/// <remarks>
/// <para>Sizes at the edge must not make ranges split and merge in turn. So the thresholds lie far apart, and two ranges are merged only when they have been small, and
/// as they are, for a while. How long that is nobody writes down: a node counts from when it first saw it, and begins anew with its process, which only makes it wait longer.</para>
/// <para>One owner: no clock, no thread. What it decides is proposed with the generation that it saw, so a late proposal is refused and a repeated one does nothing.</para>
/// </remarks>
/// <param name="self">This node.</param>
internal sealed class RangeSizing(NodeId self)
{
    /// <summary>By left range: neighbours that are small together, at which generations and since when.</summary>
    private SortedDictionary<ulong, (ulong Left, ulong Right, TimeSpan Since)> _small = [];

    /// <summary>Ranges that should be split and cannot be, since they hold one subject only; as of the last <see cref="Decide"/>.</summary>
    public int Unsplittable { get; private set; }

    /// <summary>What to propose now: at most one change of each range.</summary>
    /// <param name="now">Any clock that does not go back.</param>
    /// <param name="topology">The present one.</param>
    /// <param name="isAlive">Health: the first living owner that serves a range has the word.</param>
    /// <param name="sizeOf">Bytes of a range's records here; −1 while they are not counted.</param>
    /// <param name="middleOf">The subject at which the half begins that is nearest to the middle of the bytes; empty when the range holds one subject only.</param>
    public IReadOnlyList<Func<RequestId, TopologyCommand>> Decide(
        TimeSpan now, Topology topology, Func<NodeId, bool> isAlive, Func<RangeDescriptor, long> sizeOf, Func<RangeDescriptor, ReadOnlyMemory<byte>> middleOf)
    {
        var settings = RangeSettings.Of(topology);
        var changes = new List<Func<RequestId, TopologyCommand>>();
        var small = new SortedDictionary<ulong, (ulong Left, ulong Right, TimeSpan Since)>();
        Unsplittable = 0;
        for (var shard = 0; shard < topology.Ranges.ShardCount; shard++)
        {
            var ranges = topology.Ranges.Of(shard);
            for (var i = 0; i < ranges.Count; i++)
            {
                if (!HasTheWord(ranges[i], isAlive) || sizeOf(ranges[i]) is not (>= 0 and var size))
                {
                    continue;
                }

                if (size > settings.SplitBytes)
                {
                    if (Split(ranges[i], middleOf(ranges[i])) is { } split)
                    {
                        changes.Add(split);
                    }
                }
                else if (i + 1 < ranges.Count && sizeOf(ranges[i + 1]) is >= 0 and var next
                    && SmallSince(now, settings, ranges[i], ranges[i + 1], size + next) is { } since)
                {
                    var (left, right) = (ranges[i], ranges[i + 1]);
                    small.Add(left.Id, (left.Generation, right.Generation, since));
                    if (now - since >= settings.CoolDown)
                    {
                        changes.Add(id => new TopologyCommand.MergeRanges(id, left.Id, left.Generation, right.Id, right.Generation));
                        i++;
                    }
                }
            }
        }

        _small = small;
        return changes;
    }

    private bool HasTheWord(RangeDescriptor range, Func<NodeId, bool> isAlive)
    {
        for (var place = 0; place < range.Owners.Count; place++)
        {
            var owner = range.Preferred(place);
            if (owner.IsServing && (owner.Node == self || isAlive(owner.Node)))
            {
                return owner.Node == self;
            }
        }

        return false;
    }

    private Func<RequestId, TopologyCommand>? Split(RangeDescriptor range, ReadOnlyMemory<byte> key)
    {
        if (key.IsEmpty || !range.Contains(key.Span) || key.Span.SequenceEqual(range.Start.Span))
        {
            Unsplittable++;
            return null;
        }

        return id => new TopologyCommand.SplitRange(id, range.Id, range.Generation, key);
    }

    /// <summary>Since when the two have been small together, as they are now; null when they are not, or do not have the same owners.</summary>
    private TimeSpan? SmallSince(TimeSpan now, RangeSettings settings, RangeDescriptor left, RangeDescriptor right, long size)
    {
        // At most half of what would be split: thresholds that somebody set too near to each other do not thrash either.
        if (!left.Owners.SequenceEqual(right.Owners) || size >= settings.MergeBytes || size > settings.SplitBytes / 2)
        {
            return null;
        }

        return _small.TryGetValue(left.Id, out var before) && (before.Left, before.Right) == (left.Generation, right.Generation) ? before.Since : now;
    }
}
