using Trefoil.Primitives;

namespace Trefoil.Replication.Barriers;

/// <summary>The polls of one peer, of which one is in flight at a time, and what they show of its health.</summary>
internal sealed class PolledPeer(NodeId id, PeerCursor cursor)
{
    public NodeId Id => id;

    public PeerCursor Cursor { get; } = cursor;

    /// <summary>The ranges here that the peer serves.</summary>
    public List<OwnedRange> Shared { get; } = [];

    /// <summary>A poll with at least this ticket is to be sent as soon as possible.</summary>
    public ulong WantedTicket { get; set; }

    public ulong SentTicket { get; private set; }

    public TimeSpan SentAt { get; private set; }

    public bool IsInFlight { get; private set; }

    /// <summary>The ticket of the last poll that has ended; 0 before the first.</summary>
    public ulong EndedTicket { get; private set; }

    /// <summary>The ticket of the last poll after which this node had the peer's schema.</summary>
    public ulong SchemaTicket { get; set; }

    /// <summary>Since when all polls have failed; null if the last one was answered.</summary>
    public TimeSpan? FailingSince { get; private set; }

    /// <summary>The last poll timed out. A peer that refuses connections fails at once, and is not silent.</summary>
    public bool IsSilent { get; private set; }

    /// <summary>When it last kept a read waiting. Reads ask those peers first for which that is longest ago.</summary>
    public TimeSpan DemotedAt { get; set; } = TimeSpan.MinValue;

    public bool IsAnswering => EndedTicket > 0 && FailingSince is null;

    /// <summary>Whether it may still answer a poll with this ticket.</summary>
    public bool MayAnswer(ulong ticket, bool awaitsSilent) =>
        (FailingSince is null || EndedTicket < ticket) && (awaitsSilent || !IsSilent);

    public BarrierEffect.Poll Send(NodeId self, ulong ticket, TimeSpan now)
    {
        Invariant.Check(!IsInFlight, "a peer has one poll in flight");
        IsInFlight = true;
        SentTicket = ticket;
        SentAt = now;
        return new(id, ticket, new(self, Cursor.End.Epoch, Cursor.End.Position, Cursor.End.Version));
    }

    public void Answered()
    {
        End(isSilent: false);
        FailingSince = null;
    }

    public void Failed(bool isSilent, TimeSpan now)
    {
        End(isSilent);
        FailingSince ??= now;
        DemotedAt = now;
    }

    private void End(bool isSilent)
    {
        IsInFlight = false;
        EndedTicket = SentTicket;
        IsSilent = isSilent;
    }
}
