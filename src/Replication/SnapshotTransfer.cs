namespace Trefoil.Replication;

/// <summary>A snapshot that a primary makes while it sends it to one follower.</summary>
/// <param name="id">Its number in the log's calls and in messages.</param>
/// <param name="coveredLsn">It has every record up to this one.</param>
internal sealed class SnapshotTransfer(ulong id, ulong coveredLsn)
{
    public ulong Id => id;

    public ulong CoveredLsn => coveredLsn;

    /// <summary>An estimate, until all of it is <see cref="Available"/>.</summary>
    public long Length { get; set; }

    /// <summary>Bytes that can be read.</summary>
    public long Available { get; set; }
}
