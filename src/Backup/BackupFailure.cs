namespace Trefoil.Backup;

/// <summary>Ends a backup, an archive run or a restore. The message says what failed, where, and the remedy.</summary>
internal sealed class BackupFailure(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>A node or the repository did not answer, so the same step may succeed later.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The options do not fit the repository, so nothing was tried and a retry cannot help.</summary>
    public bool IsMisconfigured { get; init; }

    /// <summary>The HTTP status with which a node refused; 0 for any other failure.</summary>
    public int Status { get; init; }
}
