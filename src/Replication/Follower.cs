using Trefoil.Primitives;

namespace Trefoil.Replication;

/// <summary>What a primary knows of another node of its shard, for one epoch.</summary>
/// <remarks>Next ≤ Sent. What lies between is on its way, message by message, in <see cref="InFlight"/>.</remarks>
internal sealed class Follower(NodeId id, TimeSpan now, ReplicationConfig config)
{
    private ulong _answeredStamp;

    public NodeId Id => id;

    public FollowerState State { get; set; }

    /// <summary>Of the last hello; 0 before the first. Whatever it says under a lower one is from an earlier life.</summary>
    public ulong Session { get; set; }

    /// <summary>Everything before it has been acknowledged.</summary>
    public LogCursor Next { get; set; }

    /// <summary>Everything before it has been sent.</summary>
    public LogCursor Sent { get; set; }

    /// <summary>Messages that are on their way: the cursor behind each, its bytes, and when it left.</summary>
    public Queue<(LogCursor End, int Bytes, TimeSpan SentAt)> InFlight { get; } = new();

    public int InFlightBytes { get; set; }

    /// <summary>The shortest of this session. Longer ones are load, not distance.</summary>
    public TimeSpan RoundTrip { get; set; } = TimeSpan.MaxValue;

    /// <summary>Of the last heartbeat that it has answered; the maximum while it is late with one.</summary>
    public TimeSpan LastRoundTrip { get; set; } = TimeSpan.MaxValue;

    /// <summary>A quorum had the last race before it did; see <see cref="Batching"/>.</summary>
    public bool IsTrailing { get; set; }

    /// <summary>Records up to this LSN are sent as soon as the window allows.</summary>
    public ulong DueLsn { get; set; }

    /// <summary>While it trails, it joins no batch before this time.</summary>
    public TimeSpan NextTurnAt { get; set; }

    public ulong Received { get; set; }

    public ulong Durable { get; set; }

    public ulong Consistent { get; set; }

    /// <summary>How far its log agreed with ours at its hello, plus one; 0: nobody knows.</summary>
    public ulong Shared { get; set; }

    public TimeSpan LastHeard { get; set; } = now;

    /// <summary>When an acknowledgement last moved something, or something was sent with nothing on its way.</summary>
    public TimeSpan ProgressAt { get; set; } = now;

    /// <summary>It holds all that the log had then: now minus this is how far it lags (Kafka's lastCaughtUpTime).</summary>
    public TimeSpan CaughtUpAt { get; private set; } = now;

    /// <summary>The end of the log at some moment; once it holds that, it was caught up at that moment.</summary>
    private (ulong Lsn, TimeSpan At) Goal { get; set; } = (ulong.MaxValue, now);

    public TimeSpan? RefusedAt { get; set; }

    /// <summary>The end of its newest promise, on the primary's clock.</summary>
    public TimeSpan PromisedUntil { get; set; }

    /// <summary>It has answered a heartbeat that left after the oldest message that is on its way.</summary>
    /// <remarks>A link keeps the order, so that message is lost. Without such an answer it may just wait in a queue.</remarks>
    public bool IsOvertaken => State == FollowerState.Online
        ? InFlight.TryPeek(out var records) && Promises.StampOf(records.SentAt) < _answeredStamp
        : PartsInFlight.TryPeek(out var part) && Promises.StampOf(part.SentAt) < _answeredStamp;

    /// <summary>Nothing came back: one message at a time until something does.</summary>
    public bool Probing { get; set; }

    public SnapshotTransfer? Transfer { get; set; }

    public long PartsSent { get; set; }

    public long PartsAcked { get; set; }

    /// <summary>Parts that are on their way: the offset behind each, its bytes, and when it left.</summary>
    public Queue<(long End, int Bytes, TimeSpan SentAt)> PartsInFlight { get; } = new();

    /// <summary>Limits a streamed snapshot, and the records for a follower outside the replica set.</summary>
    public SendWindow Window { get; } = new(config);

    /// <summary>Its log has diverged after this LSN, and it is told to rewind. Its state is unknown meanwhile.</summary>
    public ulong? RewindsTo { get; set; }

    /// <summary>In this epoch it has been outside the replica set, or has restarted.</summary>
    public bool HasReturned { get; set; }

    public int Removals { get; set; }

    public TimeSpan RemovedAt { get; set; }

    public TimeSpan HoldUntil { get; set; }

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

    /// <summary>Sends again from the last acknowledgement.</summary>
    public void Rewind(LogCursor to)
    {
        Sent = to;
        InFlight.Clear();
        InFlightBytes = 0;
    }

    /// <summary>Sends a snapshot's parts from this offset on.</summary>
    public void SendPartsFrom(long offset)
    {
        PartsSent = PartsAcked = offset;
        PartsInFlight.Clear();
    }

    /// <summary>Another removal from the set: the next return waits twice as long.</summary>
    public void Removed(TimeSpan now)
    {
        Removals = Removals > 0 && now - RemovedAt < config.ForgetRemovals ? Removals + 1 : 1;
        RemovedAt = now;
        var hold = config.HoldOff * Math.Pow(2, Math.Min(Removals - 1, 16));
        HoldUntil = now + (hold < config.MaxHoldOff ? hold : config.MaxHoldOff);
    }
}
