namespace Trefoil.Backup.Models;

/// <summary>Keeps one data model of a standby equal to its source's. Its link names the standby's generation.</summary>
internal interface IModelFollower
{
    /// <inheritdoc cref="IModelBackup.Name"/>
    string Name { get; }

    /// <summary>The latest hybrid clock time, in Unix milliseconds, of all that this has sent.</summary>
    long ClockMs { get; }

    /// <summary>As <see cref="IModelBackup.RestoreAsync"/> of a backup alone, so that its archive can continue
    /// it.</summary>
    Task<ModelDigest> CopyAsync(IRestoreSource source, CancellationToken cancellation);

    /// <summary>Applies the next records of the archive, and completes once a quorum has them durably. Records that
    /// the standby already has change nothing.</summary>
    Task ApplyAsync(IReadOnlyList<ReadOnlyMemory<byte>> changes, CancellationToken cancellation);
}
