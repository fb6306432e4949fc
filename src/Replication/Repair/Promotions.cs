using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Repair;

/// <summary>Decides when this node asks to serve the ranges of which it is a learner.</summary>
internal sealed class Promotions(RepairRules rules, BarrierRound barriers)
{
    /// <summary>How long a proposal may take. It is repeated after that.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private SortedDictionary<ulong, Learned> _ranges = [];

    /// <summary>
    /// The ranges that this node has copied, and for which it has passed a barrier in this generation.
    /// </summary>
    public IEnumerable<RangeDescriptor> Ready =>
        from each in _ranges.Values
        where each.Range.ServingNodes.Count(each.Sources.Contains) >= rules.SourcesNeeded(each.Range.Serving)
        where barriers.IsSynced(each.Range)
        select each.Range;

    /// <summary>Takes in a new map. True if this node has another range to learn.</summary>
    public bool Follow(Ownership map, TimeSpan now)
    {
        var (before, hasNew) = (_ranges, false);
        _ranges = [];
        foreach (var range in map.Owned.Where(range => !range.IsServedBy(map.Self)))
        {
            var isKnown = before.TryGetValue(range.Id, out var known) && known.Range.HasSameBounds(range);
            _ranges[range.Id] = !isKnown ? new(range, now + (2 * rules.Settling), [])
                : known!.Range.Equals(range) ? known
                : new(range, known.Since, known.Sources);
            hasNew |= !isKnown;
        }

        return hasNew;
    }

    public void Copied(RepairJob job, IEnumerable<RangeDescriptor> ranges)
    {
        foreach (var range in ranges.Where(range => range.IsServedBy(job.Pair.Node)))
        {
            if (_ranges.TryGetValue(range.Id, out var learned) && job.Began >= learned.Since
                && learned.Range.HasSameBounds(range))
            {
                learned.Sources.Add(job.Pair.Node);
            }
        }
    }

    /// <summary>
    /// A range whose promotion is to be proposed now, in exactly this generation; null if there is none.
    /// </summary>
    public RangeDescriptor? Next(TimeSpan now)
    {
        var due = Ready.FirstOrDefault(range => !(now - _ranges[range.Id].ProposedAt < Timeout));
        if (due is not null)
        {
            _ranges[due.Id].ProposedAt = now;
        }

        return due;
    }

    /// <param name="Range">The range in the current map.</param>
    /// <param name="Since">Comparisons from then on include the writes of nodes that did not know of this
    /// learner.</param>
    /// <param name="Sources">The owners from which it was copied.</param>
    private sealed record Learned(RangeDescriptor Range, TimeSpan Since, SortedSet<NodeId> Sources)
    {
        public TimeSpan? ProposedAt { get; set; }
    }
}
