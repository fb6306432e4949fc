using Trefoil.Backup.Repository;

namespace Trefoil.Backup.Runs;

internal sealed record CreateOptions
{
    /// <summary>The most bytes to read from the cluster in a second; 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }

    public Action<RunProgress>? Progress { get; init; }
}

/// <param name="Backup">The new backup.</param>
/// <param name="UploadedChunks">How many of its chunks the repository did not have.</param>
/// <param name="UploadedBytes">Their size after compression.</param>
internal sealed record CreateResult(BackupSummary Backup, int UploadedChunks, long UploadedBytes);
