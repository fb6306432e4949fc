using Trefoil.Primitives;

namespace Trefoil.Replication.Quorums;

/// <summary>What an owner said to a write.</summary>
/// <param name="Node">The owner.</param>
/// <param name="Error">Why it has no copy; null: it has one on its disk.</param>
/// <param name="Latency">From the beginning of the write.</param>
internal readonly record struct WriteAck(NodeId Node, ReplicationError? Error, TimeSpan Latency)
{
    /// <summary>The owner has it on its disk.</summary>
    public bool IsSuccess => Error is null;
}

/// <summary>What became of a replicated write, at the moment when it was decided.</summary>
/// <param name="Needed">Copies that were asked for.</param>
/// <param name="Total">Owners that the map names.</param>
/// <param name="Acks">Who had answered by then, in that order.</param>
/// <param name="Copies">Durable copies that count.</param>
internal sealed record ReplicationResult(int Needed, int Total, IReadOnlyList<WriteAck> Acks, int Copies)
{
    /// <summary>Owners that had it on their disks.</summary>
    public int SuccessCount => Acks.Count(ack => ack.IsSuccess);

    /// <summary>There are as many copies as were asked for.</summary>
    public bool IsQuorumReached => Copies >= Needed;

    /// <summary>The failure, if it is one.</summary>
    public ReplicationError.QuorumNotReached? Problem => IsQuorumReached ? null : new ReplicationError.QuorumNotReached(Copies, Needed);
}
