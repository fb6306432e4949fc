using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>What a <see cref="MachineNode"/> is told. A token is the caller's, and is answered exactly once.</summary>
internal abstract record MachineInput
{
    public sealed record Peer(ulong From, ClusterId Group, HostPort Address, MachineMessage Message) : MachineInput;

    /// <summary>The other live nodes that run Raft, according to gossip.</summary>
    public sealed record Peers(IReadOnlyList<(ulong Id, HostPort Address)> Alive) : MachineInput;

    public sealed record Unreachable(HostPort Address) : MachineInput;

    public abstract record Request(object Token) : MachineInput;

    public sealed record Propose(object Token, byte[] Command) : Request(Token);

    /// <summary>Is answered once the state includes every command that was answered anywhere before.</summary>
    public sealed record Read(object Token) : Request(Token);

    /// <summary>Removes this node from the group, until it restarts.</summary>
    public sealed record Leave(object Token) : Request(Token);

    /// <summary>The process is stopping: a leader hands over.</summary>
    public sealed record StepDown : MachineInput;
}
