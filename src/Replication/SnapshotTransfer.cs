namespace Trefoil.Replication;

/// <summary>A snapshot that a primary makes or sends; several followers may share it.</summary>
internal sealed class SnapshotTransfer(ulong id)
{
    public ulong Id => id;

    /// <summary>It can be read.</summary>
    public bool Ready { get; set; }

    /// <summary>A follower had all of it and could not use it: nobody else begins with it.</summary>
    public bool IsSuspect { get; set; }

    public ulong CoveredLsn { get; set; }

    /// <summary>An estimate, until all of a stream is <see cref="Available"/>.</summary>
    public long Length { get; set; }

    /// <summary>Bytes that can be read.</summary>
    public long Available { get; set; }

    /// <summary>It is made while it is sent, for one follower.</summary>
    public bool IsStream { get; init; }
}
