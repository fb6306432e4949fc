namespace Trefoil.Consensus.Machines;

/// <summary>A promise to help one attempt of one candidate to found a group. The default is none.</summary>
internal readonly record struct Pledge(ulong Candidate, ulong Attempt);

/// <summary>The condition of a member's state machine. Sent in reports.</summary>
internal enum Standing : byte
{
    Serving = 0,

    /// <summary>It is being restored, catching up or blocked.</summary>
    Busy = 1,

    /// <summary>It differs from the group's, and is being replaced.</summary>
    Recovering = 2,

    /// <summary>It differs, and neither a peer nor the member's own log has helped.</summary>
    Stranded = 3,
}

/// <summary>What the nodes of a replicated state machine send each other. Any of it may be lost or repeated.</summary>
internal abstract record MachineMessage
{
    /// <summary>No heartbeat should wait behind it.</summary>
    public bool IsBulk => this is Copy or Raft { Message: RaftMessage.SnapshotChunk };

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

    /// <summary>From each member to the leader. This kind and those below need level 4.</summary>
    /// <param name="Boot">The sender's restart counter.</param>
    /// <param name="Profile">What it wants the replicated state to say about it.</param>
    /// <param name="Standing">The condition of its state machine.</param>
    /// <param name="NeedsVerdict">It serves nothing further without one.</param>
    /// <param name="EagerThrough">It may have served results up to this entry without one.</param>
    /// <param name="Digests">One for each entry with commands, from the last verdict that it has reached.</param>
    /// <param name="Rejected">The numbers of the commands that it rejected between the first and the last.</param>
    public sealed record Report(
        ulong Boot, MemberProfile Profile, Standing Standing, bool NeedsVerdict, ulong EagerThrough,
        List<OutcomeDigest> Digests, List<ulong> Rejected) : MachineMessage
    {
        public bool Differs => Standing is Standing.Recovering or Standing.Stranded;
    }

    /// <summary>Asks any member for the next chunks of a snapshot.</summary>
    /// <param name="Needed">An entry that it must include.</param>
    /// <param name="Version">The sender's version of the application.</param>
    /// <param name="Index">The snapshot of which the sender has a part.</param>
    /// <param name="Offset">The length of that part.</param>
    public sealed record Fetch(ulong Needed, int Version, ulong Index, ulong Offset) : MachineMessage;

    public sealed record Copy(RaftMessage.SnapshotChunk Chunk) : MachineMessage;

    /// <summary>The sender has no such snapshot. It says whether it is making one.</summary>
    public sealed record NoCopy(bool IsComing) : MachineMessage;
}
