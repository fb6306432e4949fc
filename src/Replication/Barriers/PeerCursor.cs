using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>A place in a peer's journal, and the peer's map version when it was there.</summary>
internal readonly record struct JournalMark(ulong Epoch, ulong Position, ulong Version);

/// <summary>An answered poll. Tickets number a node's polls in the order of sending, from 1.</summary>
internal readonly record struct AnsweredPoll(ulong Ticket, TimeSpan SentAt, JournalMark End);

/// <summary>How much of one peer's journal this node covers, which means that it has stored the same writes.</summary>
/// <remarks>A complete comparison of a set gives it a baseline: this node has all that the peer had at that mark. From
/// there on, the cursor matches ids. A gap in the ids voids the baselines before it.</remarks>
/// <param name="capacity">The most missing ids that are remembered. More become a gap.</param>
internal sealed class PeerCursor(int capacity)
{
    /// <summary>
    /// The set of <see cref="Ownership.HasCommonSet"/>. Other sets are named by the ids of their ranges.
    /// </summary>
    public const ulong CommonSet = 0;

    private const int MostPolls = 256;

    private readonly LinkedList<(ulong Position, ulong Id)> _missing = [];
    private readonly Dictionary<ulong, LinkedListNode<(ulong Position, ulong Id)>> _missingById = [];
    private readonly List<AnsweredPoll> _polls = []; // oldest first
    private Dictionary<ulong, JournalMark> _baselines = [];
    private Dictionary<ulong, ulong> _syncedEarlier = [];
    private ulong _gapEnd;
    private ulong _firstValidTicket;

    /// <summary>The end of the last page. Its epoch is 0 before the first.</summary>
    public JournalMark End { get; private set; }

    /// <summary>Since when the oldest missing write has been the oldest; null if none is missing.</summary>
    public TimeSpan? StuckSince { get; private set; }

    private ulong FirstMissing => _missing.First?.Value.Position ?? ulong.MaxValue;

    public void Take(JournalPage page, ulong ticket, TimeSpan sentAt, WriteJournal own, TimeSpan now)
    {
        if (page.Epoch != End.Epoch || page.Version != End.Version)
        {
            _syncedEarlier = page.SyncedEarlier.DistinctBy(each => each.Id)
                .ToDictionary(each => each.Id, each => each.Generation);
        }

        if (page.Epoch != End.Epoch || page.Start != End.Position || _missing.Count > capacity)
        {
            RestartAt(page.Start);
        }

        var position = page.Start;
        foreach (var id in page.Ids)
        {
            position++;
            if (!own.Has(id) && !_missingById.ContainsKey(id))
            {
                _missingById[id] = _missing.AddLast((position, id));
                StuckSince ??= now;
            }
        }

        End = new(page.Epoch, position, page.Version);
        if (ticket >= _firstValidTicket)
        {
            Remember(new(ticket, sentAt, End));
        }
    }

    /// <summary>This node has stored a write. True if that has moved the cursor.</summary>
    public bool Stored(ulong id, TimeSpan now)
    {
        if (!_missingById.Remove(id, out var entry))
        {
            return false;
        }

        var wasOldest = entry == _missing.First;
        _missing.Remove(entry);
        if (wasOldest)
        {
            StuckSince = _missing.Count > 0 ? now : null;
        }

        return wasOldest;
    }

    /// <summary>
    /// A comparison that began at <paramref name="mark"/> has brought all that the peer had of some sets.
    /// </summary>
    /// <remarks>It may have missed a value that was overwritten meanwhile. The overwriting write is later in the
    /// journal, so only the polls from <paramref name="nextTicket"/> on count.</remarks>
    public void Compared(IEnumerable<ulong> sets, JournalMark mark, ulong nextTicket, TimeSpan now)
    {
        if (mark.Epoch != End.Epoch || mark.Position < _gapEnd)
        {
            return;
        }

        foreach (var set in sets)
        {
            _baselines[set] = mark;
        }

        var compared = _baselines.Values.Select(baseline => baseline.Position).DefaultIfEmpty(_gapEnd).Min();
        Invariant.Check(compared >= _gapEnd, "no baseline lies before a gap", compared, _gapEnd);
        while (_missing.First?.Value is var (position, id) && position <= compared)
        {
            _gapEnd = position;
            Stored(id, now);
        }

        _polls.Clear();
        _firstValidTicket = nextTicket;
    }

    /// <summary>
    /// Keeps the baselines of ranges that are still shared. Splits inherit them, and merges take the oldest.
    /// </summary>
    public void Inherit(IEnumerable<RangeDescriptor> shared, Ownership before)
    {
        var old = _baselines;
        _baselines = old.Where(each => each.Key == CommonSet).ToDictionary();
        foreach (var range in shared)
        {
            var parts = before.Overlapping(range).Select(part => old.GetValueOrDefault(part.Id)).ToList();
            if (parts.Count > 0 && !parts.Contains(default))
            {
                _baselines[range.Id] =
                    new(End.Epoch, parts.Min(part => part.Position), parts.Min(part => part.Version));
            }
        }
    }

    /// <summary>The newest poll that this node covers for a range; ticket 0 if there is none.</summary>
    /// <remarks>A poll counts only if the peer had the same generation of the range when it answered.</remarks>
    public AnsweredPoll Covered(OwnedRange range, Ownership map)
    {
        if (!HasBaselines(range, map))
        {
            return default;
        }

        for (var i = _polls.Count - 1; i >= 0; i--)
        {
            var end = _polls[i].End;
            if (end.Position < FirstMissing && range.Generation <= end.Version && end.Version <= map.Version)
            {
                return _polls[i];
            }
        }

        return default;
    }

    public bool HasBaselines(OwnedRange range, Ownership map) =>
        HasBaseline(range.Id, range) && (!map.HasCommonSet || HasBaseline(CommonSet, range));

    /// <summary>Whether a comparison of a set, begun now, is needed to cover a range.</summary>
    /// <param name="set">The range's id, or <see cref="CommonSet"/>.</param>
    /// <param name="range">A range that the peer serves.</param>
    /// <param name="isOverdue">The oldest missing write is no longer expected to arrive by itself.</param>
    public bool NeedsComparison(ulong set, OwnedRange range, bool isOverdue) =>
        End.Epoch != 0 && End.Version >= range.Generation
        && (!HasBaseline(set, range) || (isOverdue && _baselines[set].Position < FirstMissing));

    /// <summary>What a peer got by repair is not in its journal. So a baseline from an earlier generation holds only
    /// if this node was synced no earlier than the peer.</summary>
    private bool HasBaseline(ulong set, OwnedRange range)
    {
        if (!_baselines.TryGetValue(set, out var baseline))
        {
            return false;
        }

        return baseline.Version >= range.Generation
            || (_syncedEarlier.TryGetValue(range.Id, out var peerSyncedAt) && range.SyncedAt >= peerSyncedAt);
    }

    private void RestartAt(ulong position)
    {
        _gapEnd = position;
        StuckSince = null;
        _missing.Clear();
        _missingById.Clear();
        _baselines.Clear();
        _polls.Clear();
    }

    private void Remember(AnsweredPoll poll)
    {
        if (_missing.Count == 0)
        {
            _polls.Clear();
        }
        else if (_polls.Count == MostPolls)
        {
            _polls.RemoveAt(0);
        }

        _polls.Add(poll);
    }
}
