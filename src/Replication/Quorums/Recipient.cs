using Trefoil.Primitives;

namespace Trefoil.Replication.Quorums;

/// <summary>What a node is to the data of a write.</summary>
internal enum RecipientRole : byte
{
    /// <summary>An owner that serves it.</summary>
    Owner,

    /// <summary>A node that is becoming an owner.</summary>
    Learner,

    /// <summary>Any other member, such as one that keeps a hint.</summary>
    Other,
}

/// <summary>How far a copy or a hint has come.</summary>
internal enum CopyState : byte
{
    Unasked,
    Pending,

    /// <summary>Nothing relies on the answer any more, but the copy still counts if it is made.</summary>
    Stalled,

    Durable,
    Failed,
}

/// <summary>One node's part in a <see cref="QuorumWrite"/>, which changes it in place.</summary>
internal record struct Recipient(NodeId Node, RecipientRole Role)
{
    /// <summary>The copy on this node.</summary>
    public CopyState Copy { get; set; }

    /// <summary>The hint that the coordinator keeps for this node.</summary>
    public CopyState Hint { get; set; }

    /// <summary>Why the copy has failed.</summary>
    public ReplicationError? Error { get; set; }

    /// <summary>The time from the beginning of the write to the answer.</summary>
    public TimeSpan Latency { get; set; }

    public readonly bool IsOwner => Role == RecipientRole.Owner;

    public readonly bool HasCopy => Copy == CopyState.Durable;

    public readonly bool IsPending => Copy == CopyState.Pending;

    public readonly bool OwesAnswer => Copy is CopyState.Pending or CopyState.Stalled;
}
