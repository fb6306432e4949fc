using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <summary>A migration at its source's primary, in one epoch of the source.</summary>
internal sealed class Export(MigrationRecord record, TimeSpan now)
{
    /// <summary>The migration's record in the current topology.</summary>
    public MigrationRecord Record { get; set; } = record;

    public PendingProposal Pending { get; } = new();

    /// <summary>The attempt that has started on this node; null if none.</summary>
    public Attempt? Running { get; set; }

    /// <summary>When any attempt last made progress.</summary>
    public TimeSpan ProgressAt { get; set; } = now;

    /// <summary>When the target last sent a message in the current attempt.</summary>
    public TimeSpan? LastHeard { get; set; }

    public TimeSpan LongestFreeze { get; set; }

    /// <summary>Why the current attempt cannot continue; null if it can.</summary>
    public string? Broken { get; set; }

    /// <summary>The target is reachable and has requested the current attempt.</summary>
    public bool Asked { get; set; }
}

/// <summary>One attempt at its source.</summary>
internal sealed class Attempt
{
    private readonly ulong[] _copiedTo = new ulong[HashSlot.Count];
    private readonly int[] _slots;

    public Attempt(MigrationRecord record, ulong nextLsn)
    {
        (Number, NextLsn) = (record.Attempt, nextLsn);
        _slots = [.. record.Ranges.SelectMany(range => Enumerable.Range(range.Start, range.Count))];
        Array.Fill(_copiedTo, ulong.MaxValue);
        CopiedTo = slot => _copiedTo[slot];
    }

    public uint Number { get; }

    public OutgoingStream Stream { get; } = new();

    public Func<int, ulong> CopiedTo { get; }

    /// <summary>The LSN of the first record not yet scanned.</summary>
    public ulong NextLsn;

    /// <summary>The first slot not copied, as a position in the migration's order.</summary>
    public int SlotsCopied { get; private set; }

    public bool AllCopied => SlotsCopied == _slots.Length;

    public int NextSlot => _slots[SlotsCopied];

    /// <summary>The target's replica set holds the stream up to this offset.</summary>
    public long Held { get; set; }

    public TimeSpan CopiedAt { get; set; }

    /// <summary>When the slots were frozen. They stay so until the topology shows the attempt's outcome.</summary>
    public TimeSpan? FrozenAt { get; set; }

    /// <summary>No record of the frozen slots is newer.</summary>
    public ulong FrozenLsn { get; set; }

    /// <summary>The stream's end offset, set once it includes all up to <see cref="FrozenLsn"/>.</summary>
    public long? End { get; set; }

    public TimeSpan FreezeAgainAt { get; set; }

    public TimeSpan? FrozenSaidAt { get; set; }

    /// <summary>When data was last resent or acknowledged.</summary>
    public TimeSpan StreamAt { get; set; }

    /// <summary>A resend is unacknowledged, so only one message is sent at a time.</summary>
    public bool Probing { get; set; }

    public void Copied(ulong lsn) => _copiedTo[_slots[SlotsCopied++]] = lsn;
}
