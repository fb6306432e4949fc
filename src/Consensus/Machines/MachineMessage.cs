namespace Trefoil.Consensus.Machines;

/// <summary>A promise to help one attempt of one candidate to found a group. The default is none.</summary>
internal readonly record struct Pledge(ulong Candidate, ulong Attempt);

/// <summary>What the nodes of a replicated state machine send each other. Any of it may be lost or repeated.</summary>
internal abstract record MachineMessage
{
    public sealed record Raft(RaftMessage Message) : MachineMessage;

    /// <summary>Asks the leader to admit the sender. Among nodes without a group, it also elects the founder.</summary>
    /// <param name="Attempt">The sender's latest attempt to found a group. It only grows.</param>
    /// <param name="Pledge">Names the sender itself while that attempt runs.</param>
    public sealed record Hello(ulong Attempt, Pledge Pledge) : MachineMessage;

    /// <summary>The sender has a group, so the receiver must not found one.</summary>
    public sealed record Exists : MachineMessage;

    /// <summary>Asks the leader to append an encoded <see cref="MachineCommand.Batch"/>.</summary>
    public sealed record Forward(byte[] Entry) : MachineMessage;

    public sealed record ReadRequest(ulong Round) : MachineMessage;

    public sealed record ReadReply(ulong Round, ulong Index) : MachineMessage;

    public sealed record Leave : MachineMessage;

    public sealed record Left(ulong Member) : MachineMessage;
}
