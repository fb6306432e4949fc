using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>What a <see cref="MachineNode"/> is told. A token is the caller's, and is answered exactly once.</summary>
internal abstract record MachineInput
{
    public sealed record Peer(ulong From, ClusterId Group, HostPort Address, MachineMessage Message) : MachineInput;

    /// <summary>The other live nodes that run Raft, according to gossip.</summary>
    public sealed record Peers(IReadOnlyList<(ulong Id, HostPort Address, bool HasLevel4)> Alive) : MachineInput;

    public sealed record Unreachable(HostPort Address) : MachineInput;

    public abstract record Request(object Token) : MachineInput;

    public sealed record Propose(object Token, byte[] Command) : Request(Token);

    /// <summary>Is answered once the state includes every command that was answered anywhere before.</summary>
    public sealed record Read(object Token) : Request(Token);

    /// <summary>Removes this node from the group, until it restarts.</summary>
    public sealed record Leave(object Token) : Request(Token);

    /// <summary>Asks for a snapshot of all that is committed here. See <see cref="MachineEffect.Lend"/>.</summary>
    public sealed record Export(object Token) : Request(Token);

    /// <summary>The process wants to stop, and should wait for <see cref="MachineStatus.MayStop"/>.</summary>
    public sealed record StepDown : MachineInput;

    public sealed record JobsEnded(long Serial) : MachineInput;

    /// <summary>A snapshot is in a temporary file.</summary>
    public sealed record Written(Snapshot Snapshot, OutcomeDigest Digest) : MachineInput;

    /// <summary>The <see cref="Applier"/> has done a piece of work.</summary>
    public sealed record Worked(MachineWork Work) : MachineInput
    {
        /// <summary>The outcomes that the state includes now.</summary>
        public OutcomeDigest Digest { get; set; }

        /// <summary>One for each entry with commands.</summary>
        public List<OutcomeDigest> Digests { get; } = [];

        /// <summary>The numbers of the commands that were rejected.</summary>
        public List<ulong> Rejected { get; } = [];

        /// <summary>The outcomes of this process's commands.</summary>
        public List<(ulong JoinedAt, ulong Sequence, Outcome Outcome)> Own { get; } = [];

        /// <summary>The application's last exception.</summary>
        public string? Error { get; set; }
    }
}
