namespace Trefoil.Backup.Models;

/// <summary>Copies one data model out of a cluster and into one. Only the model knows what its records mean.</summary>
internal interface IModelBackup
{
    /// <summary><c>keys</c>, <c>assertions</c> or <c>timeseries</c>.</summary>
    string Name { get; }

    /// <summary>Whether the cluster runs this model.</summary>
    Task<bool> IsOnAsync(CancellationToken cancellation);

    /// <summary>Whether the cluster has any data of this model.</summary>
    Task<bool> HasDataAsync(CancellationToken cancellation);

    /// <summary>Writes at least everything that was acknowledged before the call, from one copy of each shard.</summary>
    Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation);

    /// <summary>The changes after <paramref name="cursor"/>, a few MiB at most. Returns at once if there are none.</summary>
    /// <param name="cursor">From an earlier batch, maybe of another process; empty to start now. May be repeated.</param>
    /// <param name="cancellation">Ends the call.</param>
    Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation);

    /// <summary>Fails if this cluster cannot take the source. Called before anything of any model is written.</summary>
    Task CheckTargetAsync(IRestoreSource source, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Writes the source into the cluster. After an interruption, a second call completes the work.</summary>
    /// <returns>What <see cref="DigestAsync"/> must then give, computed from the source alone.</returns>
    Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation);

    /// <summary>Restores what writes data by itself. Called once the digests were found equal.</summary>
    Task ActivateAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Reads the cluster's data, leaving out what expires before <paramref name="horizonMs"/>.</summary>
    Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation);
}

/// <summary>A number of keys, claims or points, and a hash of them that is independent of order and placement.</summary>
internal readonly record struct ModelDigest(long Items, UInt128 Hash);

/// <summary>What a model's logs had after a cursor.</summary>
/// <param name="Records">The changes, of any time. A restore gets them in this order.</param>
/// <param name="Cursor">Where the next read starts.</param>
/// <param name="ThroughMs">
/// Every acknowledged change up to this Unix time is in this batch, an earlier one or a gap. 0 if that is unknown.
/// </param>
/// <param name="HasMore">More changes are waiting.</param>
/// <param name="Gap">Changes that can no longer be read; null if there are none.</param>
internal sealed record ChangeBatch(
    IReadOnlyList<ReadOnlyMemory<byte>> Records, ReadOnlyMemory<byte> Cursor, long ThroughMs, bool HasMore,
    ArchiveGap? Gap = null)
{
    /// <summary>A node did not answer, and may have changes that no client saw acknowledged.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The cluster's lineage at <see cref="ThroughMs"/>. Only the model of the settings gives it.</summary>
    public Lineage? Lineage { get; init; }
}

/// <summary>Changes between these Unix times may be missing. Only a backup that begins later covers them.</summary>
internal sealed record ArchiveGap(long FromMs, long ToMs, string Reason);
