namespace Trefoil.Backup.Models;

/// <summary>What the cluster itself keeps about restores and archiving.</summary>
internal interface IClusterState
{
    /// <summary>The restore that was begun in this cluster and has not ended; null if there is none.</summary>
    Task<string?> ReadRestoreMarkAsync(CancellationToken cancellation);

    /// <summary>Sets the mark, a line of at most 1000 bytes, or clears it.</summary>
    Task WriteRestoreMarkAsync(string? mark, CancellationToken cancellation);

    /// <summary>Notes which cluster this one was restored from. A static one, or one below level 6, does not.</summary>
    Task WriteOriginAsync(Lineage origin, CancellationToken cancellation);

    /// <summary>Tells the nodes of a backup in a repository, or with 0 only asks. Returns the latest begin that one of
    /// them was told since its start. It does not fail if some or all are unreachable.</summary>
    Task<long> NoteBackupAsync(ulong repository, long beginMs, CancellationToken cancellation);

    /// <summary>Tells the nodes, for their metrics. It does not fail if some or all are unreachable.</summary>
    Task ReportAsync(BackupReport report, CancellationToken cancellation);
}

/// <summary>Unix times in milliseconds; 0 leaves what the nodes were told before.</summary>
/// <param name="BackupMs">When the newest complete backup began.</param>
/// <param name="ArchivedMs">The newest time up to which the archive holds the changes of all models.</param>
/// <param name="GapMs">The end of the newest gap. It is open while this is later than <paramref name="BackupMs"/>.</param>
internal readonly record struct BackupReport(long BackupMs, long ArchivedMs, long GapMs);
