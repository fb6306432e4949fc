using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>
/// Knows whether this node has all writes that a quorum has acknowledged, and holds reads until it has.
/// </summary>
/// <remarks>A pure state machine for one data model (correctness.md, 15). Call <see cref="Follow"/> before each input,
/// and <see cref="TakeEffects"/> after it and at <see cref="NextTick"/>.</remarks>
/// <param name="random">Draws the ids of writes, so it must differ between processes.</param>
/// <param name="capacity">The most ids that are kept for one peer.</param>
internal sealed class BarrierRound(Prng random, int capacity = 32 << 10)
{
    private readonly List<PolledPeer> _peers = [];
    private readonly List<WaitingRead> _reads = []; // oldest first
    private Dictionary<ulong, OwnedRange> _owned = [];
    private WriteJournal _journal = new(random.Next() | 1, capacity);
    private ulong _nextTicket = 1;
    private TimeSpan _now;
    private TimeSpan _busyUntil;
    private TimeSpan _retriedAt;
    private bool _hasMoved; // a cursor or the map, since the last assessment
    private bool _isSyncUnreported;

    public Ownership Map { get; private set; } = Ownership.None;

    /// <summary>See <see cref="BarrierResult.IsReturning"/>. The repair round sets it.</summary>
    public bool IsReturning { get; set; } = true;

    public TimeSpan NextTick { get; private set; } = TimeSpan.MaxValue;

    /// <summary>
    /// For how long this node may have been missing acknowledged writes to the ranges that it serves.
    /// </summary>
    public TimeSpan Lag { get; private set; }

    /// <summary>Whether some peer cannot be covered without a comparison.</summary>
    public bool NeedsRepair => _peers.Exists(peer => SetsToCompare(peer.Id).Any());

    /// <summary>Whether a range that this node serves has too few owners that answer.</summary>
    public bool LacksQuorum =>
        _owned.Values.Any(range => range.IsServing && range.LacksQuorum(ticket: 0, awaitsSilent: false));

    private SchemaQuorum Schema => new(_peers, Map.SchemaPeers);

    /// <summary>Takes in the time and the newest map.</summary>
    public void Follow(Ownership map, TimeSpan now)
    {
        _now = now;
        if (map == Map)
        {
            return;
        }

        if (map.Self != Map.Self || map.Cluster != Map.Cluster)
        {
            _journal = new(random.Next() | 1, capacity);
            _peers.Clear();
            _owned = [];
        }
        else if (map.Version < Map.Version)
        {
            return; // Peers rely on the version that this node has reported.
        }
        else if (map.Version == Map.Version && map.Version > 0)
        {
            Map = map; // It has the same ranges.
            return;
        }

        Change(map);
    }

    /// <summary>The tag of a write that is sent by <paramref name="map"/>.</summary>
    public WriteTag NewTag(Ownership map, IReadOnlyList<NodeId> recipients) =>
        new(random.Next(), map.Cluster, recipients);

    /// <summary>Call it once a write is durable and visible here, and before it is acknowledged.</summary>
    /// <returns>The version for the <see cref="WriteFence"/>. Null if the write was meant for another node.</returns>
    public ulong? Stored(WriteTag? tag)
    {
        if (tag is null)
        {
            return Map.Version;
        }

        if (tag.Recipients.Count > 0 && (tag.Cluster != Map.Cluster || !tag.Recipients.Contains(Map.Self)))
        {
            return null;
        }

        _journal.Append(tag, Map.Self);
        _busyUntil = _now + BarrierTimes.BusyPoll;
        foreach (var peer in _peers)
        {
            _hasMoved |= peer.Cursor.Stored(tag.Id, _now);
        }

        return Map.Version;
    }

    public JournalPage Answer(JournalPoll poll)
    {
        // A peer polls when it has returned or has a new map, and may then have what this node waits for.
        if (Find(poll.From) is { FailingSince: not null } returned)
        {
            WantFresh(returned);
        }
        else if (Find(poll.From) is { } outdated && outdated.Cursor.End.Version < Map.Version)
        {
            outdated.WantedTicket = _nextTicket;
        }

        var (start, ids) = _journal.Read(poll);
        var isNews = poll.Epoch != _journal.Epoch || poll.Version != Map.Version;
        return new(Map.Self, Map.Cluster, Map.Version, _journal.Epoch, start, ids)
        {
            SyncedEarlier = isNews ? [.. _owned.Values.Select(range => new RangeVersion(range.Id, range.SyncedEarlier))] : [],
        };
    }

    /// <summary>A poll has ended. Its page is null if it failed, which may be by a timeout.</summary>
    public void Polled(BarrierEffect.Poll poll, JournalPage? page, bool hasTimedOut)
    {
        if (Find(poll.Peer) is not { } peer || peer.SentTicket != poll.Ticket)
        {
            return;
        }

        _hasMoved = true;
        if (page is null or { Epoch: 0 } || page.Node != peer.Id || page.Cluster != Map.Cluster)
        {
            peer.Failed(hasTimedOut, _now);
            return;
        }

        peer.Answered();
        peer.SchemaTicket = page.SchemaIndex > 0 ? poll.Ticket : peer.SchemaTicket;
        peer.Cursor.Take(page, poll.Ticket, peer.SentAt, _journal, _now);
    }

    /// <summary>Begins a barrier. Exactly one <see cref="BarrierEffect.Release"/> follows.</summary>
    public void Begin(BarrierRequest request, object token)
    {
        _reads.Add(new(token, request, _nextTicket, _now));
        for (var i = 0; i < request.Ranges.Count; i++)
        {
            _owned.GetValueOrDefault(request.Ranges[i].Id)?.WantQuorum(_nextTicket);
        }

        if (request.IsForSchema)
        {
            AddSchemaPeers();
            Schema.Want(_nextTicket);
        }
    }

    /// <summary>A call to a node takes long, so polls are to find out whether the node is silent.</summary>
    public void Probe(NodeId node)
    {
        if (node != Map.Self)
        {
            WantFresh(FindOrAdd(node));
        }
    }

    public bool IsSilent(NodeId node) => Find(node) is { IsSilent: true };

    public bool IsFailing(NodeId node) => Find(node)?.FailingSince is not null;

    /// <summary>Whether a call to a node should be abandoned: it is silent, and others can take its place.</summary>
    public bool IsSkippable(NodeId node) => IsSilent(node) && _peers.Exists(peer => peer.IsAnswering)
        && !Map.Ranges.Any(range => range.Serving == 1 && range.IsServedBy(node));

    public bool IsSynced(RangeDescriptor range) => _owned.GetValueOrDefault(range.Id)?.SyncedAt == range.Generation;

    /// <summary>
    /// Whether the first poll of a peer is still open. A comparison before it would give no baseline.
    /// </summary>
    public bool IsUnpolled(NodeId node) => Find(node) is { EndedTicket: 0, Shared.Count: > 0 };

    /// <summary>The sets that must be compared with a peer before it can be covered. They may repeat.</summary>
    public IEnumerable<ulong> SetsToCompare(NodeId node)
    {
        if (Find(node) is not { IsAnswering: true } peer)
        {
            yield break;
        }

        var isOverdue = _now - peer.Cursor.StuckSince >= TimeForMissingWrite();
        foreach (var range in peer.Shared)
        {
            if (peer.Cursor.NeedsComparison(range.Id, range, isOverdue))
            {
                yield return range.Id;
            }

            if (Map.HasCommonSet && peer.Cursor.NeedsComparison(PeerCursor.CommonSet, range, isOverdue))
            {
                yield return PeerCursor.CommonSet;
            }
        }
    }

    /// <summary>
    /// Call it before a comparison with a peer begins, and pass the result to <see cref="Compared"/>.
    /// </summary>
    public JournalMark MarkOf(NodeId node) => Find(node)?.Cursor.End ?? default;

    /// <summary>This node has all that a peer had of some ranges at a mark, and perhaps of the common set.</summary>
    public void Compared(NodeId node, JournalMark mark, IEnumerable<RangeDescriptor> ranges, bool hasCommonSet)
    {
        if (Find(node) is not { } peer)
        {
            return;
        }

        var sets =
            from range in ranges
            let current = _owned.GetValueOrDefault(range.Id)?.Descriptor
            where current is not null && current.HasSameBounds(range) && current.IsServedBy(node)
            select range.Id;
        peer.Cursor.Compared(hasCommonSet ? sets.Append(PeerCursor.CommonSet) : sets, mark, _nextTicket, _now);
        peer.WantedTicket = _nextTicket;
    }

    /// <summary>Concludes what follows from the inputs and the time.</summary>
    public void TakeEffects(List<BarrierEffect> effects)
    {
        if (_hasMoved || _now >= NextTick)
        {
            Assess(effects);
        }

        ReleaseReads(effects);
        NextTick = _reads.Count == 0 ? TimeSpan.MaxValue : NextRetry();
        foreach (var peer in _peers)
        {
            if (peer.IsInFlight)
            {
                continue;
            }

            var due = NextPollOf(peer);
            if (due <= _now)
            {
                effects.Add(peer.Send(Map.Self, _nextTicket++, _now));
            }
            else if (due < NextTick)
            {
                NextTick = due;
            }
        }
    }

    private void Change(Ownership map)
    {
        var (before, earlier) = (Map, _owned);
        Map = map;
        _owned = [];
        _peers.ForEach(peer => peer.Shared.Clear());
        foreach (var range in map.Owned)
        {
            if (!earlier.TryGetValue(range.Id, out var state) || !state.Descriptor.Equals(range))
            {
                PolledPeer[] peers = [.. range.ServingNodes.Where(node => node != map.Self).Select(FindOrAdd)];
                var parts = before.Overlapping(range).Select(part => earlier.GetValueOrDefault(part.Id)).ToList();
                state = new(range, map.Self, peers, parts, _now);
                Array.ForEach(peers, peer => peer.WantedTicket = _nextTicket);
            }

            _owned[range.Id] = state;
            Array.ForEach(state.Peers, peer => peer.Shared.Add(state));
        }

        foreach (var node in map.StaticPeers)
        {
            FindOrAdd(node);
        }

        _peers.RemoveAll(peer =>
            !IsWatched(peer) && !map.SchemaPeers.Contains(peer.Id) && !map.Ranges.Any(range => range.IsOwnedBy(peer.Id)));
        _peers.ForEach(peer => peer.Cursor.Inherit(peer.Shared.Select(range => range.Descriptor), before));
        _hasMoved = true;
    }

    private void Assess(List<BarrierEffect> effects)
    {
        _hasMoved = false;
        Lag = TimeSpan.Zero;
        foreach (var range in _owned.Values)
        {
            var wasSynced = range.IsSynced;
            range.Assess(Map, _now);
            _isSyncUnreported |= range.IsSynced && !wasSynced;
            Invariant.Check(range.IsSynced || range.PassedTicket == 0, "only a synced range releases reads");
            if (range.IsServing && range.LagAt(_now) > Lag)
            {
                Lag = range.LagAt(_now);
            }

            if (!range.IsSynced || Lag > TimeSpan.Zero)
            {
                _busyUntil = _now + BarrierTimes.BusyPoll;
            }
        }

        if (_isSyncUnreported)
        {
            _isSyncUnreported = false;
            var synced = _owned.Values.Where(range => range.IsSynced);
            effects.Add(new BarrierEffect.Synced([.. synced.Select(range => RangeVersion.Of(range.Descriptor))]));
        }
    }

    private void ReleaseReads(List<BarrierEffect> effects)
    {
        var isRetry = _reads.Count > 0 && _now >= NextRetry();
        for (var i = 0; i < _reads.Count; i++)
        {
            if (Decide(_reads[i], isRetry) is { } result)
            {
                var hasSchema = _reads[i].Request.Owner == Map.Self && Schema.HasPassed(_reads[i].Ticket);
                result = result with { IsReturning = IsReturning, HasSchema = hasSchema };
                effects.Add(new BarrierEffect.Release(_reads[i].Token, result));
                _reads.RemoveAt(i--);
            }
        }

        if (isRetry)
        {
            PollAllForLateReads();
        }
    }

    private BarrierResult? Decide(WaitingRead read, bool mayGiveUp) =>
        read.Request.Owner != Map.Self ? BarrierResult.Failed
        : read.Request.IsForSchema ? DecideSchema(read, mayGiveUp)
        : read.HasPassed(_owned) ? new(read.Request.Ranges, IsFinal: true, IsReturning: false)
        : mayGiveUp ? read.GiveUp(_owned, Map.Version, _now)
        : null;

    private BarrierResult? DecideSchema(WaitingRead read, bool mayGiveUp)
    {
        AddSchemaPeers();
        var isDecided = Schema.HasPassed(read.Ticket) || (mayGiveUp && Schema.IsHopeless(read, _now));
        return isDecided ? new([], IsFinal: true, IsReturning: false) : null;
    }

    /// <summary>Members that share no range with this node are polled only once a read needs them.</summary>
    private void AddSchemaPeers()
    {
        foreach (var member in Map.SchemaPeers)
        {
            FindOrAdd(member);
        }
    }

    private void PollAllForLateReads()
    {
        _retriedAt = _now;
        if (_reads.FindLast(read => _now - read.Began >= BarrierTimes.Retry) is not { Ticket: var ticket })
        {
            return;
        }

        var schemaPeers = _reads.Exists(read => read.Request.IsForSchema) ? Map.SchemaPeers : [];
        foreach (var peer in _peers.Where(peer => peer.Shared.Count > 0 || schemaPeers.Contains(peer.Id)))
        {
            peer.DemotedAt = peer.WantedTicket >= ticket ? _now : peer.DemotedAt;
            peer.WantedTicket = Math.Max(peer.WantedTicket, ticket);
            WantFresh(peer);
        }
    }

    private TimeSpan NextRetry() => (_reads[0].Began > _retriedAt ? _reads[0].Began : _retriedAt) + BarrierTimes.Retry;

    /// <summary>Routine polls fall on multiples of their period, so that an idle process wakes once for all.</summary>
    private TimeSpan NextPollOf(PolledPeer peer)
    {
        if (peer.WantedTicket > peer.SentTicket || peer.SentTicket == 0)
        {
            return _now;
        }

        if (!IsWatched(peer) && peer.IsAnswering)
        {
            return TimeSpan.MaxValue;
        }

        var isBusy = peer.IsSilent || peer.SentAt < _busyUntil;
        var period = (isBusy ? BarrierTimes.BusyPoll : BarrierTimes.IdlePoll).Ticks;
        return TimeSpan.FromTicks(((peer.SentAt.Ticks / period) + 1) * period);
    }

    /// <summary>
    /// If a peer has failed, it may have been the write's coordinator, and then nobody else sends it.
    /// </summary>
    private TimeSpan TimeForMissingWrite() =>
        _reads.Count == 0 ? BarrierTimes.Overdue
        : _peers.TrueForAll(peer => peer.IsAnswering) ? BarrierTimes.OverdueForRead
        : BarrierTimes.Hedge;

    private void WantFresh(PolledPeer peer)
    {
        if (_now - peer.SentAt >= BarrierTimes.Hedge)
        {
            peer.WantedTicket = _nextTicket;
        }
    }

    private bool IsWatched(PolledPeer peer) => peer.Shared.Count > 0 || Map.StaticPeers.Contains(peer.Id);

    private PolledPeer? Find(NodeId node) => _peers.Find(peer => peer.Id == node);

    private PolledPeer FindOrAdd(NodeId node)
    {
        if (Find(node) is not { } peer)
        {
            _peers.Add(peer = new(node, new(capacity)));
        }

        return peer;
    }
}
