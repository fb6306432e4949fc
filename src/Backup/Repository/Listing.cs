using Trefoil.Backup.Models;

namespace Trefoil.Backup.Repository;

/// <summary>What a repository can restore, oldest first. Times are Unix times in milliseconds.</summary>
/// <param name="Backups">The complete backups.</param>
/// <param name="Windows">The times to which all models can be restored.</param>
/// <param name="Gaps">The gaps since the oldest backup of each cluster.</param>
/// <param name="Clusters">Those that have backups.</param>
/// <param name="Problems">Manifests and segments that could not be read, one sentence each.</param>
internal sealed record Listing(
    IReadOnlyList<BackupSummary> Backups, IReadOnlyList<RestoreWindow> Windows, IReadOnlyList<ListedGap> Gaps,
    IReadOnlyList<ListedCluster> Clusters, IReadOnlyList<string> Problems);

/// <summary>A cluster, with the one that has replaced it, and one line about it for people.</summary>
internal sealed record ListedCluster(string Id, Lineage Lineage, string? Successor, string Description);

internal sealed record RestoreWindow(string ClusterId, long FromMs, long ToMs);

/// <summary>Changes that the archive lacks. The gap is open while no backup began after it.</summary>
internal sealed record ListedGap(string ClusterId, string Model, long FromMs, long ToMs, string Reason, bool IsOpen);

/// <summary>The state of the archive that a restore of the newest data would read.</summary>
/// <param name="ThroughMs">It holds the changes of all models up to this Unix time; 0 if there is no archive.</param>
/// <param name="Lag">How long ago that is; null if there is no archive.</param>
/// <param name="Problems">Empty if the check passed.</param>
internal sealed record ArchiveHealth(long ThroughMs, TimeSpan? Lag, IReadOnlyList<string> Problems);
