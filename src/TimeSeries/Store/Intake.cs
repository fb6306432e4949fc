namespace Trefoil.TimeSeries.Store;

/// <summary>A batch on its way into the memtable.</summary>
/// <param name="Policy">Where its points go.</param>
/// <param name="Lsn">Of its record.</param>
/// <param name="Version">Of its values; 0 where none are kept.</param>
/// <param name="Memtable">What they become rows of.</param>
/// <param name="Late">Takes points that may be older than what is there; null if all count.</param>
/// <param name="IsNew">It is not from the log: types are looked at.</param>
internal readonly record struct Intake(Policy Policy, ulong Lsn, ulong Version, Memtable Memtable, LatePoints? Late, bool IsNew)
{
    /// <summary>Its types were accepted elsewhere, so a value of a conflicting type is kept, not refused.</summary>
    public bool KeepsConflicts { get; init; }
}
