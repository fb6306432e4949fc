using Trefoil.Primitives;

namespace Trefoil.Replication;

/// <summary>What a primary knows of another node of its shard, for one epoch.</summary>
/// <remarks>Next ≤ Sent. What lies between is on its way, message by message, in <see cref="InFlight"/>.
/// Its state changes only through its methods.</remarks>
internal sealed class Follower(NodeId id, TimeSpan now, ReplicationConfig config)
{
    private ulong _answeredStamp;

    public NodeId Id => id;

    public FollowerState State { get; private set; }

    /// <summary>Of the last hello; 0 before the first. Whatever it says under a lower one is from an earlier life.</summary>
    public ulong Session { get; private set; }

    /// <summary>Everything before it has been acknowledged.</summary>
    public LogCursor Next { get; private set; }

    /// <summary>Everything before it has been sent.</summary>
    public LogCursor Sent { get; private set; }

    /// <summary>Messages that are on their way: the cursor behind each, its bytes, and when it left.</summary>
    public Queue<(LogCursor End, int Bytes, TimeSpan SentAt)> InFlight { get; } = new();

    public int InFlightBytes { get; private set; }

    /// <summary>The shortest of this session. Longer ones are load, not distance.</summary>
    public TimeSpan RoundTrip { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Of the last heartbeat that it has answered; the maximum while it is late with one.</summary>
    public TimeSpan LastRoundTrip { get; private set; } = TimeSpan.MaxValue;

    /// <summary>A quorum had the last race before it did; see <see cref="Batching"/>.</summary>
    public bool IsTrailing { get; private set; }

    /// <summary>Records up to this LSN are sent as soon as the window allows.</summary>
    public ulong DueLsn { get; private set; }

    /// <summary>While it trails, it joins no batch before this time.</summary>
    public TimeSpan NextTurnAt { get; private set; }

    public ulong Received { get; private set; }

    public ulong Durable { get; private set; }

    public ulong Consistent { get; private set; }

    /// <summary>How far its log agreed with ours at its hello, plus one; 0: nobody knows.</summary>
    public ulong Shared { get; private set; }

    public TimeSpan LastHeard { get; private set; } = now;

    /// <summary>When an acknowledgement last moved something, or something was sent with nothing on its way.</summary>
    public TimeSpan ProgressAt { get; private set; } = now;

    /// <summary>It holds all that the log had then: now minus this is how far it lags (Kafka's lastCaughtUpTime).</summary>
    public TimeSpan CaughtUpAt { get; private set; } = now;

    /// <summary>The end of the log at some moment; once it holds that, it was caught up at that moment.</summary>
    private (ulong Lsn, TimeSpan At) Goal { get; set; } = (ulong.MaxValue, now);

    public TimeSpan? RefusedAt { get; private set; }

    /// <summary>The end of its newest promise, on the primary's clock.</summary>
    public TimeSpan PromisedUntil { get; private set; }

    /// <summary>It has answered a heartbeat that left after the oldest message that is on its way.</summary>
    /// <remarks>A link keeps the order, so that message is lost. Without such an answer it may just wait in a queue.</remarks>
    public bool IsOvertaken => State == FollowerState.Online
        ? InFlight.TryPeek(out var records) && Promises.StampOf(records.SentAt) < _answeredStamp
        : PartsInFlight.TryPeek(out var part) && Promises.StampOf(part.SentAt) < _answeredStamp;

    /// <summary>Nothing came back: one message at a time until something does.</summary>
    public bool Probing { get; private set; }

    public SnapshotTransfer? Transfer { get; private set; }

    public long PartsSent { get; private set; }

    public long PartsAcked { get; private set; }

    /// <summary>Parts that are on their way: the offset behind each, its bytes, and when it left.</summary>
    public Queue<(long End, int Bytes, TimeSpan SentAt)> PartsInFlight { get; } = new();

    /// <summary>Limits a streamed snapshot, and the records for a follower outside the replica set.</summary>
    public SendWindow Window { get; } = new(config);

    /// <summary>Its log has diverged after this LSN, and it is told to rewind. Its state is unknown meanwhile.</summary>
    public ulong? RewindsTo { get; private set; }

    /// <summary>In this epoch it has been outside the replica set, or has restarted.</summary>
    public bool HasReturned { get; private set; }

    public int Removals { get; private set; }

    public TimeSpan RemovedAt { get; private set; }

    public TimeSpan HoldUntil { get; private set; }

    /// <summary>It holds a state that counts.</summary>
    public bool Counts => State == FollowerState.Online && Received >= Consistent;

    /// <summary>The oldest record that it may need, also after a power failure; 0 if nobody knows.</summary>
    public ulong OldestNeeded => this switch
    {
        { Transfer: not null } => Transfer.CoveredLsn + 1,
        { RewindsTo: { } shared } => shared + 1,
        { State: FollowerState.Online } => Durable > 0 ? Durable + 1 : Next.Lsn,
        { State: FollowerState.Unknown } => 0,
        _ => ulong.MaxValue,
    };

    /// <summary>The end of what it holds, 0 while that does not count.</summary>
    public ulong Position(AckKind kind) =>
        !Counts ? 0 : kind == AckKind.Received ? Received : Math.Min(Received, Durable);

    /// <summary>Measures the lag at the log's end; to be called often.</summary>
    public void MeasureLag(ulong end, TimeSpan now)
    {
        if (!Counts)
        {
            Goal = (ulong.MaxValue, now);
            return;
        }

        if (Received >= end)
        {
            CaughtUpAt = now;
        }
        else if (Received >= Goal.Lsn)
        {
            CaughtUpAt = Goal.At;
        }
        else if (Goal.Lsn != ulong.MaxValue)
        {
            return;
        }

        Goal = (end, now);
    }

    public void Heard(TimeSpan now) => (LastHeard, RefusedAt) = (now, null);

    public void Measured(TimeSpan? roundTrip) => RoundTrip = roundTrip < RoundTrip ? roundTrip.Value : RoundTrip;

    /// <summary>It has answered the heartbeat with this stamp, or another message if that is 0.</summary>
    public void Answered(ulong stamp, TimeSpan now)
    {
        if (stamp > _answeredStamp)
        {
            (_answeredStamp, LastRoundTrip) = (stamp, Promises.RoundTrip(stamp, now) ?? TimeSpan.MaxValue);
        }
    }

    public void MissedHeartbeat() => LastRoundTrip = TimeSpan.MaxValue;

    public void Unreachable(TimeSpan now) => RefusedAt ??= now;

    public void Promised(TimeSpan until) => PromisedUntil = until > PromisedUntil ? until : PromisedUntil;

    public void WasOutsideSet() => HasReturned = true;

    /// <summary>A quorum has the batch that ends at this LSN.</summary>
    public void Raced(ulong raceEnd, AckKind ack) => IsTrailing = Position(ack) < raceEnd;

    /// <summary>Lets the records up to an LSN leave.</summary>
    public void Release(ulong lsn, TimeSpan nextTurnAt)
    {
        if (lsn > DueLsn)
        {
            (DueLsn, NextTurnAt) = (lsn, nextTurnAt);
        }
    }

    /// <summary>A new session begins where its log ends, which is not known to be durable.</summary>
    /// <param name="hello">Its first message.</param>
    /// <param name="shared">The last record that both logs have; null if nobody knows.</param>
    /// <param name="state">How it gets the rest.</param>
    /// <param name="rewindsTo">See <see cref="RewindsTo"/>.</param>
    public void BeginSession(ReplicaMessage.Hello hello, ulong? shared, FollowerState state, ulong? rewindsTo)
    {
        HasReturned |= Session != 0 && Session >> 32 != hello.Session >> 32;
        (Session, State, RewindsTo) = (hello.Session, state, rewindsTo);
        (RoundTrip, Transfer, Probing) = (TimeSpan.MaxValue, null, false);
        Shared = shared is { } lsn ? Math.Min(lsn, hello.LastLsn) + 1 : 0;
        (Received, Durable, Consistent) = (hello.LastLsn, 0, hello.ConsistentLsn);
        SendFrom(hello.LastLsn + 1);
    }

    /// <summary>It gets nothing until its next hello.</summary>
    public void EndSession() => (State, Session) = (FollowerState.Unknown, 0);

    /// <summary>Forgets what is on its way, and goes on at the start of a record.</summary>
    public void SendFrom(ulong lsn) => Rewind(Next = new LogCursor(lsn, 0));

    public void SentRecords(LogCursor end, int bytes, TimeSpan now)
    {
        ProgressAt = InFlight.Count == 0 ? now : ProgressAt;
        InFlight.Enqueue((end, bytes, now));
        InFlightBytes += bytes;
        Sent = end;
    }

    /// <summary>It holds no more than the primary's log, which ends at <paramref name="lastLsn"/>.</summary>
    public void AcknowledgedRecords(ReplicaMessage.Ack ack, ulong lastLsn, TimeSpan now)
    {
        Received = Math.Max(Received, Math.Min(ack.ReceivedLsn, lastLsn));
        Durable = Math.Max(Durable, Math.Min(ack.DurableLsn, lastLsn));
        Consistent = ack.ConsistentLsn;
        if (ack.Next <= Next)
        {
            return;
        }

        (Next, ProgressAt, Probing) = (ack.Next, now, false);
        while (InFlight.TryPeek(out var oldest) && oldest.End <= ack.Next)
        {
            InFlightBytes -= oldest.Bytes;
            InFlight.Dequeue();
            Window.Acknowledged(oldest.Bytes, now - oldest.SentAt, config.CatchUpDelay);
            Measured(now - oldest.SentAt);
        }

        if (Sent < ack.Next)
        {
            Rewind(ack.Next);
        }
    }

    /// <summary>Takes what is on its way for lost, if anything is, and probes from the last acknowledgement.</summary>
    public void Resend(TimeSpan now)
    {
        if (State == FollowerState.Online && InFlight.Count > 0)
        {
            Rewind(Next);
            (Probing, ProgressAt) = (true, now);
        }
        else if (State == FollowerState.SendSnapshot && PartsSent > PartsAcked)
        {
            SendPartsFrom(PartsAcked);
            (Probing, ProgressAt) = (true, now);
        }
    }

    /// <summary>Records cannot bring it up to date, and neither can a snapshot that it had begun.</summary>
    public void AwaitSnapshot() => (Transfer, State) = (null, FollowerState.WaitSnapshot);

    public void BeginSnapshot(SnapshotTransfer transfer, TimeSpan now)
    {
        (Transfer, State) = (transfer, FollowerState.SendSnapshot);
        SendPartsFrom(0);
        (Probing, ProgressAt) = (false, now);
    }

    public void SentPart(int bytes, TimeSpan now)
    {
        ProgressAt = PartsSent == PartsAcked ? now : ProgressAt;
        PartsSent += bytes;
        PartsInFlight.Enqueue((PartsSent, bytes, now));
    }

    /// <summary>It has its snapshot up to an offset. The window allows parts this much delay.</summary>
    public void AcknowledgedParts(long offset, TimeSpan allowance, TimeSpan now)
    {
        (PartsAcked, ProgressAt, Probing) = (offset, now, false);
        PartsSent = Math.Max(PartsSent, offset);
        while (PartsInFlight.TryPeek(out var oldest) && oldest.End <= offset)
        {
            PartsInFlight.Dequeue();
            Window.Acknowledged(oldest.Bytes, now - oldest.SentAt, allowance);
        }
    }

    /// <summary>Another removal from the set: the next return waits twice as long.</summary>
    public void Removed(TimeSpan now)
    {
        Removals = Removals > 0 && now - RemovedAt < config.ForgetRemovals ? Removals + 1 : 1;
        RemovedAt = now;
        var hold = config.HoldOff * Math.Pow(2, Math.Min(Removals - 1, 16));
        HoldUntil = now + (hold < config.MaxHoldOff ? hold : config.MaxHoldOff);
    }

    private void Rewind(LogCursor to)
    {
        Sent = to;
        InFlight.Clear();
        InFlightBytes = 0;
    }

    private void SendPartsFrom(long offset)
    {
        PartsSent = PartsAcked = offset;
        PartsInFlight.Clear();
    }
}
