namespace Trefoil.Backup.Models;

/// <summary>Finds the destructive acts in one model's archived changes.</summary>
internal interface IActReader
{
    /// <inheritdoc cref="IModelBackup.Name"/>
    string Model { get; }

    /// <summary>Each act once, in any order. Read them after the last change.</summary>
    IEnumerable<DestructiveAct> Acts { get; }

    /// <summary>Learns the state that the changes continue, from the backup alone.</summary>
    Task BeginAsync(IRestoreSource backup, CancellationToken cancellation);

    /// <summary>Takes the next record of the archive.</summary>
    void Read(ReadOnlyMemory<byte> change);
}

/// <summary>A drop, deletion, shortened retention, flush or erasure.</summary>
/// <param name="AtMs">Its Unix time. A merge until that time has all that came before it.</param>
/// <param name="Text">What was done to which target, as a statement or command.</param>
/// <param name="Undo">The merges that undo it; none if nothing can.</param>
internal sealed record DestructiveAct(long AtMs, string Text, IReadOnlyList<Selection> Undo)
{
    /// <summary>InfluxQL that must run before the merges.</summary>
    public string? FirstStatement { get; init; }
}
