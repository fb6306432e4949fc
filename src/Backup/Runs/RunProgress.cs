namespace Trefoil.Backup.Runs;

internal enum RunPhase
{
    /// <summary>A backup reads a model.</summary>
    Export,

    /// <summary>A restore checks the repository. Items are objects, and the model is empty.</summary>
    Check,

    /// <summary>A restore writes a model.</summary>
    Restore,

    /// <summary>A restore compares a model's digests.</summary>
    Compare,
}

/// <summary>How far a phase is with one model. It is sent often and from any thread, but one at a time.</summary>
/// <param name="Phase">What the run is doing.</param>
/// <param name="Model">The model's name.</param>
/// <param name="Items">Done so far.</param>
/// <param name="ExpectedItems">An estimate; 0 if there is none.</param>
/// <param name="Bytes">Read so far, before compression.</param>
internal readonly record struct RunProgress(RunPhase Phase, string Model, long Items, long ExpectedItems, long Bytes);
