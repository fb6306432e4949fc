using Trefoil.Backup.Models;

namespace Trefoil.Backup.Keys;

/// <summary>What a <see cref="ShardedFollower"/> reads to regain its state.</summary>
internal interface IKeyArchive
{
    /// <summary>The keys of the backup that the standby began with, and the first segment that continues it.</summary>
    Task<(IRestoreSource Backup, long FirstSegment)> StartAsync(CancellationToken cancellation);

    Task<KeySegment> ReadAsync(long sequence, CancellationToken cancellation);
}
