using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Consensus.Machines;

/// <summary>What a <see cref="MachineNode"/> asks for. Effects must be performed in order.</summary>
internal abstract record MachineEffect
{
    public sealed record Send(HostPort To, ClusterId Group, MachineMessage Message) : MachineEffect;

    public sealed record Persist(RaftWrite Write) : MachineEffect;

    public sealed record SaveIdentity(MachineIdentity Identity) : MachineEffect;

    public sealed record Answer(object Token, Outcome Outcome) : MachineEffect;

    /// <summary>No other node holds a lease until then. Replaces the last one; zero ends it.</summary>
    public sealed record Lease(ulong Term, TimeSpan Until) : MachineEffect;

    /// <summary>Ends the lease. Answer with <see cref="MachineInput.JobsEnded"/> once nothing runs under it.</summary>
    public sealed record EndJobs(long Serial) : MachineEffect;

    /// <summary>Answers an export. The receiver disposes the snapshot's file.</summary>
    public sealed record Lend(object Token, Snapshot Snapshot) : MachineEffect;

    /// <summary>Dispose this file on another thread.</summary>
    public sealed record Release(SnapshotData File) : MachineEffect;

    public sealed record Note(string Text, bool IsWarning = false) : MachineEffect;
}
