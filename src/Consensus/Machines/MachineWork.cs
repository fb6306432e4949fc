namespace Trefoil.Consensus.Machines;

/// <summary>Work for the <see cref="Applier"/>. Each piece is answered with <see cref="MachineInput.Worked"/>.</summary>
internal abstract record MachineWork : MachineEffect
{
    public sealed record Apply(IReadOnlyList<Entry> Entries, int Bytes) : MachineWork;

    public sealed record Read(List<object> Tokens) : MachineWork;

    /// <summary>Begins a snapshot, which ends with <see cref="MachineInput.Written"/>.</summary>
    /// <param name="First">The state of a group that is being founded.</param>
    public sealed record Capture(ReplicatedState? First) : MachineWork;

    /// <param name="Snapshot">Replaces the state.</param>
    /// <param name="Skipped">The sorted numbers of later commands that are rejected without being applied.</param>
    /// <param name="MayFail">An exception of the application is reported, and does not stop the node.</param>
    public sealed record Restore(Snapshot Snapshot, ulong[] Skipped, bool MayFail = false) : MachineWork;
}
