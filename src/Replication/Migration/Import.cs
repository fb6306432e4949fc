using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <summary>A migration at its target's primary, in one epoch of the target.</summary>
internal sealed class Import(MigrationRecord record)
{
    /// <summary>The migration's record in the current topology.</summary>
    public MigrationRecord Record { get; set; } = record;

    public PendingProposal Pending { get; } = new();

    /// <summary>The attempt that has started on this node; null if none.</summary>
    public Arrival? Running { get; set; }

    /// <summary>Something was imported in this epoch, and not emptied since.</summary>
    public bool MayHoldKeys { get; set; }

    /// <summary>Why the migration cannot succeed.</summary>
    public string? Failed { get; set; }

    /// <summary>Why the current attempt cannot continue.</summary>
    public string? Broken { get; set; }
}

/// <summary>One attempt at its target.</summary>
internal sealed class Arrival(uint number, int maxRecordBytes)
{
    public uint Number => number;

    public IncomingStream Stream { get; } = new(maxRecordBytes);

    /// <summary>The LSN and stream offset of each WAL commit that the replica set is not known to hold.</summary>
    public Queue<(ulong Lsn, long Offset)> Unheld { get; } = [];

    /// <summary>The newest such commit, whether queued or not.</summary>
    public (ulong Lsn, long Offset) LastUnheld { get; set; }

    /// <summary>The replica set holds the stream up to this offset.</summary>
    public long Held { get; set; }

    /// <summary>The stream is committed to the WAL up to this offset.</summary>
    public long Committed { get; set; }

    /// <summary>The stream's end offset, known once the source is frozen.</summary>
    public long? End { get; set; }

    public bool Parked { get; set; }

    /// <summary>Once the replica set holds this LSN, it holds the whole stream.</summary>
    public ulong? CompleteLsn { get; set; }

    public bool AckDue { get; set; } = true;

    public TimeSpan AckAt { get; set; }

    public TimeSpan? LastHeard { get; set; }
}
