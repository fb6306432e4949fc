using Trefoil.Primitives;

namespace Trefoil.Replication.Quorums;

/// <summary>What a <see cref="QuorumWrite"/> asks of the world, performed in list order.</summary>
internal abstract record WriteEffect
{
    private WriteEffect()
    {
    }

    /// <summary>Give it to a node, which may be this one. <see cref="QuorumWrite.Answered"/> says what came of it, sooner or later.</summary>
    public sealed record Send(NodeId To) : WriteEffect;

    /// <summary>Keep it here for a node that has no copy. <see cref="QuorumWrite.Kept"/> says whether there was room.</summary>
    public sealed record Keep(NodeId For) : WriteEffect;

    /// <summary>It is decided: tell the client. Once for each write; others may still get their copies.</summary>
    public sealed record Decide(ReplicationResult Result) : WriteEffect;
}
