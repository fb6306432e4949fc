namespace Trefoil.Backup.Repository;

/// <summary>A backup stays if either rule keeps it, and the newest always does. At least one rule is needed.</summary>
internal sealed record PruneOptions
{
    /// <summary>Keeps so many of the newest backups of each line of clusters.</summary>
    public int? Keep { get; init; }

    /// <summary>Keeps the backups that ended within this time, and the one before if the archive continues it.</summary>
    public TimeSpan? KeepWithin { get; init; }

    /// <summary>The cluster that counts as having replaced all others but its standbys; null lets the lineages
    /// decide.</summary>
    public string? Cluster { get; init; }

    public bool IsDryRun { get; init; }
}

/// <summary>What was removed, or would be in a dry run. <paramref name="Bytes"/> is the space that this frees,
/// unless <paramref name="IsVersioned"/>: the store then keeps it all as earlier versions.</summary>
internal sealed record PruneResult(
    IReadOnlyList<BackupSummary> Kept, IReadOnlyList<BackupSummary> Removed, long Chunks, long Segments, long Bytes,
    bool IsVersioned);
