namespace Trefoil.Replication;

/// <summary>What a replica does to regain its copy.</summary>
internal enum RegainStep : byte
{
    /// <summary>It undoes the records that its primary does not have.</summary>
    Rewinding,

    /// <summary>It receives a snapshot.</summary>
    Receiving,

    /// <summary>It loads the snapshot that it has received.</summary>
    Loading,

    /// <summary>It receives the records that it has missed, or waits for them or for a snapshot.</summary>
    CatchingUp,
}

/// <summary>How far a replica has come in regaining its copy.</summary>
/// <param name="Step">What it does.</param>
/// <param name="DoneBytes">What has arrived in this step.</param>
/// <param name="TotalBytes">An estimate of the step's whole; 0 if there is none.</param>
/// <param name="Restarts">Snapshots that this primary has given up and begun anew.</param>
/// <param name="Failure">Why the last snapshot could not be used; null if none has failed.</param>
internal sealed record Regaining(RegainStep Step, long DoneBytes, long TotalBytes, int Restarts, string? Failure)
{
    /// <summary>What has arrived in the last few seconds.</summary>
    public long BytesPerSecond { get; init; }
}
