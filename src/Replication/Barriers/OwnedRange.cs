using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>What this node knows of the completeness of its copy of one range, in one generation.</summary>
internal sealed class OwnedRange
{
    private readonly int _peersNeeded;
    private TimeSpan _completeAt;
    private bool _isCurrent;

    /// <param name="range">A range that this node owns.</param>
    /// <param name="self">This node.</param>
    /// <param name="peers">The other owners that serve it.</param>
    /// <param name="earlier">The same subjects in the previous map. An entry is null if this node did not own
    /// them.</param>
    /// <param name="now">The current time.</param>
    public OwnedRange(RangeDescriptor range, NodeId self, PolledPeer[] peers, List<OwnedRange?> earlier, TimeSpan now)
    {
        Descriptor = range;
        Peers = peers;
        IsServing = range.IsServedBy(self);
        _peersNeeded = (range.Serving / 2) + (IsServing ? 0 : 1);
        _completeAt = earlier.Min(part => part is { _isCurrent: false } ? part._completeAt : (TimeSpan?)null) ?? now;
        SyncedEarlier = earlier.OfType<OwnedRange>()
            .Select(part => Math.Max(part.SyncedEarlier, part.SyncedAt ?? 0)).DefaultIfEmpty().Max();

        // A learner may have been removed and added again between two maps, and was sent no writes in between.
        var inherits = IsServing && earlier.TrueForAll(part => part?.SyncedAt is not null);
        SyncedAt = inherits ? earlier.Min(part => part!.SyncedAt) : null;
    }

    public RangeDescriptor Descriptor { get; }

    public ulong Id => Descriptor.Id;

    public ulong Generation => Descriptor.Generation;

    public bool IsServing { get; }

    public PolledPeer[] Peers { get; }

    /// <summary>
    /// This node has all writes that a quorum acknowledged before the poll with this ticket was sent.
    /// </summary>
    public ulong PassedTicket { get; private set; }

    /// <summary>The newest generation in which this process was synced.</summary>
    public ulong? SyncedAt { get; private set; }

    /// <summary>The newest earlier generation in which it was synced for any of these subjects; 0 if none.</summary>
    public ulong SyncedEarlier { get; }

    /// <summary>
    /// This node has all writes that a quorum of an earlier generation has acknowledged, or ever will.
    /// </summary>
    public bool IsSynced => SyncedAt == Generation;

    /// <summary>For how long this node may have been missing acknowledged writes.</summary>
    public TimeSpan LagAt(TimeSpan now) => _isCurrent ? TimeSpan.Zero : now - _completeAt;

    /// <summary>Takes in how far the peers' cursors have come.</summary>
    public void Assess(Ownership map, TimeSpan now)
    {
        Span<AnsweredPoll> covered = stackalloc AnsweredPoll[Peers.Length];
        var current = 0;
        for (var i = 0; i < Peers.Length; i++)
        {
            var cursor = Peers[i].Cursor;
            covered[i] = cursor.Covered(this, map);
            var isMatched = covered[i].Ticket > 0 && cursor.StuckSince is null;
            current += isMatched && Peers[i].IsAnswering ? 1 : 0;
        }

        var isSynced = IsSynced || AreOthersLost(covered, map, now);
        covered.Sort(static (left, right) => right.Ticket.CompareTo(left.Ticket));
        var passed = _peersNeeded == 0 ? new(ulong.MaxValue, now, default) : covered[_peersNeeded - 1];
        PassedTicket = Math.Max(PassedTicket, passed.Ticket);
        SyncedAt = isSynced || PassedTicket > 0 ? Generation : SyncedAt;

        var completeAt = _isCurrent ? now : passed.SentAt;
        _completeAt = completeAt > _completeAt ? completeAt : _completeAt;
        _isCurrent = current >= _peersNeeded;
    }

    /// <summary>Has just enough peers polled for a read with this ticket.</summary>
    public void WantQuorum(ulong ticket)
    {
        var wanted = 0;
        foreach (var peer in Peers)
        {
            wanted += peer.WantedTicket >= ticket ? 1 : 0;
        }

        for (; wanted < _peersNeeded; wanted++)
        {
            PolledPeer? best = null;
            foreach (var peer in Peers)
            {
                best = peer.WantedTicket < ticket && !(best?.DemotedAt <= peer.DemotedAt) ? peer : best;
            }

            best!.WantedTicket = ticket;
        }
    }

    /// <summary>Whether too few peers are left that may answer a poll with this ticket.</summary>
    public bool LacksQuorum(ulong ticket, bool awaitsSilent) =>
        Peers.Count(peer => peer.MayAnswer(ticket, awaitsSilent)) < _peersNeeded;

    /// <summary>Lets owners change without a majority, if those that are missing will not come back.</summary>
    /// <remarks>Owners that are merely unreachable must be too few to acknowledge writes among themselves.</remarks>
    private bool AreOthersLost(ReadOnlySpan<AnsweredPoll> covered, Ownership map, TimeSpan now)
    {
        var (present, unreachable) = (IsServing ? 1 : 0, 0);
        for (var i = 0; i < Peers.Length; i++)
        {
            if (covered[i].Ticket > 0)
            {
                present++;
                continue;
            }

            var isWithdrawn = map.Withdrawn.Contains(Peers[i].Id);
            if (!(now - Peers[i].FailingSince >= (isWithdrawn ? TimeSpan.Zero : map.ReplaceAfter)))
            {
                return false;
            }

            unreachable += isWithdrawn ? 0 : 1;
        }

        return present > 0 && 2 * unreachable <= Descriptor.Serving;
    }
}
