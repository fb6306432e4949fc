namespace Trefoil.Replication;

/// <summary>Decides when a primary's new records go to each follower and to its own disk.</summary>
/// <remarks>
/// Near followers have one batch on its way at a time, and later records wait until a quorum holds it. So batches grow
/// with the load, and each costs a copy one message and one sync. Each <paramref name="roundTripPerBatch"/> of distance
/// lets one more batch overlap. One batch at a time is a <i>race</i>: a follower that its quorum did not include is
/// <i>trailing</i>, and joins only one race in each interval. If it is then the faster one, it takes the other's place.
/// This class only delays records. It has no say in what is acknowledged.
/// </remarks>
internal sealed class Batching(List<Follower> followers, TimeSpan roundTripPerBatch)
{
    /// <summary>A batch without a quorum after this time holds nothing back, nor does a quorum this far away.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(5);

    /// <summary>How often a trailing follower joins a batch while batches follow each other closely.</summary>
    public static readonly TimeSpan TrailingInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>A batch of this size gains nothing by growing, and would leave the link idle while it is synced.</summary>
    private const int LargeBytes = 256 << 10;

    private ulong _batchEnd;
    private ulong? _raceEnd;
    private TimeSpan _overdueAt;

    /// <summary>Until then no follower trails, because clients count the copies.</summary>
    public TimeSpan AllNeededUntil { get; set; }

    /// <summary>The primary's own records after this LSN need no sync yet.</summary>
    public ulong SyncLimit { get; private set; } = ulong.MaxValue;

    /// <summary>When records that are held back must leave.</summary>
    public TimeSpan Deadline { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Sets each follower's <see cref="Follower.DueLsn"/>. A quorum has <paramref name="heldLsn"/>.</summary>
    public void Plan(IReplicatedLog log, ulong heldLsn, AckKind ack, TimeSpan now)
    {
        var lastLsn = log.LastLsn;
        if (_raceEnd is { } raceEnd && heldLsn >= raceEnd)
        {
            EndRace(raceEnd, ack, now);
        }

        if (lastLsn > _batchEnd)
        {
            var isIdle = heldLsn >= _batchEnd;
            var isReady = isIdle
                ? !log.IsGathering || now >= _overdueAt
                : MayOverlap(waiting: lastLsn - _batchEnd, onTheirWay: _batchEnd - heldLsn);
            if (isReady)
            {
                // A batch that overlaps does not extend the time of those before it.
                _overdueAt = isIdle ? now + MaxDelay : _overdueAt;

                // A lone client keeps the faster of all replicas, which shortens its slowest writes.
                var isAlone = isIdle && lastLsn == _batchEnd + 1;
                BeginBatch(lastLsn, isForAll: isAlone && BatchesPerRoundTrip() >= 1, now);
            }
        }

        if (now >= _overdueAt || followers.Exists(IsTooSlowToWaitFor))
        {
            ReleaseAll(lastLsn, now);
            return;
        }

        SyncLimit = _batchEnd;
        Deadline = TimeSpan.MaxValue;
        foreach (var follower in followers)
        {
            if (now < AllNeededUntil)
            {
                Release(follower, _batchEnd, now);
            }

            if (follower.DueLsn < lastLsn)
            {
                Deadline = _overdueAt;
            }
        }
    }

    /// <summary>In place of <see cref="Plan"/>, while no record may wait.</summary>
    public void ReleaseAll(ulong lastLsn, TimeSpan now)
    {
        SyncLimit = ulong.MaxValue;
        Deadline = TimeSpan.MaxValue;
        foreach (var follower in followers)
        {
            Release(follower, lastLsn, now);
        }
    }

    private static bool IsTooSlowToWaitFor(Follower follower) =>
        !follower.IsTrailing && (follower.RoundTrip >= MaxDelay || follower.InFlightBytes >= LargeBytes);

    private static void Release(Follower follower, ulong lsn, TimeSpan now) =>
        follower.Release(lsn, now + TrailingInterval);

    /// <summary>A further batch needs its share of the records, which spreads batches over the round trip.</summary>
    /// <remarks>A limit on their number would send the first few with one record each. A timer is too coarse.</remarks>
    private bool MayOverlap(ulong waiting, ulong onTheirWay) =>
        BatchesPerRoundTrip() is >= 1 and var batches && waiting >= onTheirWay / batches;

    private double BatchesPerRoundTrip()
    {
        var roundTrip = TimeSpan.Zero;
        foreach (var follower in followers)
        {
            if (!follower.IsTrailing && follower.RoundTrip > roundTrip)
            {
                roundTrip = follower.RoundTrip;
            }
        }

        return roundTrip / roundTripPerBatch;
    }

    private void BeginBatch(ulong lastLsn, bool isForAll, TimeSpan now)
    {
        var isRace = _raceEnd is null;
        _raceEnd ??= lastLsn;
        _batchEnd = lastLsn;
        foreach (var follower in followers)
        {
            if (isForAll || !follower.IsTrailing || (isRace && now >= follower.NextTurnAt))
            {
                Release(follower, lastLsn, now);
            }
        }
    }

    private void EndRace(ulong raceEnd, AckKind ack, TimeSpan now)
    {
        _overdueAt = now + MaxDelay;
        _raceEnd = null;
        foreach (var follower in followers)
        {
            follower.Raced(raceEnd, ack);
        }
    }
}
