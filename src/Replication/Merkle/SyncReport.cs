namespace Trefoil.Replication.Merkle;

/// <summary>What a <see cref="SyncSession"/> came to.</summary>
internal sealed record SyncReport
{
    /// <summary>Both sides had the same records when they were last compared.</summary>
    public bool IsEqual { get; init; }

    /// <summary>Why it ended before its time; null if it did not.</summary>
    public string? Failure { get; init; }

    /// <summary>Records of this side when they were last compared.</summary>
    public long Records { get; init; }

    /// <summary>Records that the peer had and this side stored.</summary>
    public long RecordsReceived { get; init; }

    /// <summary>Records that this side had and the peer stored.</summary>
    public long RecordsSent { get; init; }

    /// <summary>Records that one of them would not take: a damaged store, or a version that knows fewer rules.</summary>
    public long Refused { get; init; }

    /// <summary>Bytes of requests to the peer, about.</summary>
    public long BytesSent { get; init; }

    /// <summary>Bytes of its answers, about.</summary>
    public long BytesReceived { get; init; }

    /// <summary>How often the roots were compared: once if they were equal.</summary>
    public int Passes { get; init; }

    /// <summary>Records of the peer when they were last compared.</summary>
    internal long PeerRecords { get; init; }

    /// <summary>The bytes of <see cref="RecordsReceived"/>.</summary>
    internal long RecordBytesReceived { get; init; }

    /// <summary>Those of <see cref="Refused"/> that this side would not take.</summary>
    internal long RefusedHere { get; init; }

    /// <summary>What the peer had when it began is here now, and the other way round, except what was
    /// refused.</summary>
    internal bool IsComplete => Failure is null && (IsEqual || Passes > 1);
}
