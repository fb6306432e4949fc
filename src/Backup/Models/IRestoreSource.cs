namespace Trefoil.Backup.Models;

/// <summary>One model's share of a backup and of the archive after it. A record is valid until the next one is read.</summary>
internal interface IRestoreSource
{
    /// <summary>The parts of the backup, in the ordinal order of their names.</summary>
    IReadOnlyList<SnapshotPart> Parts { get; }

    /// <summary>The Unix time to restore to, not before the backup's end; null for the backup alone.</summary>
    long? UntilMs { get; }

    /// <summary>A flush or a change of the schema in the last millisecond is left out, so that the time of a mistake
    /// gives all writes before it.</summary>
    bool EndsBeforeActs => false;

    /// <summary>The digest leaves out what expires before this Unix time.</summary>
    long HorizonMs { get; }

    /// <summary>An empty directory for temporary files, deleted afterwards.</summary>
    string Scratch { get; }

    IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SnapshotPart part, CancellationToken cancellation);

    /// <summary>
    /// The archived records without a gap, from before the backup began until after <see cref="UntilMs"/>. The model
    /// skips those that are later, and those that the backup already has. Empty for the backup alone.
    /// </summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChangesAsync(CancellationToken cancellation);

    /// <summary>For the progress display: about how many items will be read.</summary>
    void Expect(long items);

    /// <summary>For the progress display: so many more items are in the cluster.</summary>
    void Restored(long items);
}

/// <summary>What <see cref="IPartWriter"/> wrote; <paramref name="Bytes"/> is the size before compression.</summary>
internal sealed record SnapshotPart(string Name, long Items, long Bytes, ReadOnlyMemory<byte> Note);
