using Trefoil.Primitives;
using Trefoil.Storage;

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

    public sealed record Note(string Text, bool IsWarning = false) : MachineEffect;
}
