using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

internal sealed record RestoreOptions : RestoreRequest
{
    /// <summary>Where a directory for temporary files is made; null for the system's place.</summary>
    public string? Scratch { get; init; }

    public Action<RunProgress>? Progress { get; init; }
}

/// <param name="Backup">The backup that was restored.</param>
/// <param name="UntilMs">The time that was restored; null for the backup alone.</param>
/// <param name="Models">The data models, whose digests all matched.</param>
/// <param name="HasSettings">Users and cluster settings were restored too.</param>
/// <param name="WasResumed">An earlier run had begun this restore.</param>
/// <param name="Segments">How many segments of the archive it needed.</param>
/// <param name="Elapsed">From the first look at the repository to the end.</param>
/// <param name="RecoveryPointMs">The cluster has every write that was acknowledged up to this Unix time.</param>
internal sealed record RestoreResult(
    BackupSummary Backup, long? UntilMs, IReadOnlyList<RestoredModel> Models, bool HasSettings, bool WasResumed,
    long Segments, TimeSpan Elapsed, long RecoveryPointMs);

/// <param name="Name">The model.</param>
/// <param name="Items">How many items were written.</param>
/// <param name="Digest">Of the source and of the cluster, without what expires soon.</param>
/// <param name="Elapsed">For writing and comparing.</param>
internal sealed record RestoredModel(string Name, long Items, ModelDigest Digest, TimeSpan Elapsed);
