namespace Trefoil.Backup.Models;

/// <summary>Takes one model's data as named parts, several at once if wanted.</summary>
internal interface ISnapshotWriter
{
    /// <summary>Begins a part. A restore sees the parts in the ordinal order of their names.</summary>
    IPartWriter Begin(string name);

    /// <summary>Begins a part that the rate limit does not hold up: its source keeps records only for a while.</summary>
    IPartWriter BeginUnlimited(string name) => Begin(name);

    /// <summary>Takes over a part of the previous backup that has this note, which must identify its records.</summary>
    bool TryReuse(string name, ReadOnlyMemory<byte> note) => false;

    /// <summary>For the progress display: about how many items the model has.</summary>
    void Expect(long items);
}

/// <summary>A sequence of records. If it is disposed before it is complete it is dropped, and can be begun again.</summary>
/// <remarks>
/// Records are grouped into chunks by their content, and a chunk that the repository has is not stored again. So
/// unchanged data must give the same records in the same order, from any node, and positions belong in the note.
/// </remarks>
internal interface IPartWriter : IAsyncDisposable
{
    /// <summary>Names the database and measurement of the next record, or with no database its subject.</summary>
    void Describe(string database, ReadOnlySpan<byte> name)
    {
    }

    /// <summary>Copies a record that holds so many items. Waits for the rate limit and for uploads.</summary>
    ValueTask AddAsync(ReadOnlyMemory<byte> record, long items, CancellationToken cancellation);

    /// <summary>Begins a new chunk, so that a merge can read what follows without what came before.</summary>
    Task CutAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Ends the part. The note, a few KiB at most, goes into the manifest.</summary>
    Task CompleteAsync(ReadOnlyMemory<byte> note, CancellationToken cancellation);
}
