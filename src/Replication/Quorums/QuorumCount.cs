namespace Trefoil.Replication.Quorums;

/// <summary>Where a durable copy of a leaderless write is.</summary>
internal enum CopyKind
{
    /// <summary>On an owner.</summary>
    Owner,

    /// <summary>On a node that is becoming an owner. It counts only toward the minimum number of nodes.</summary>
    Joining,

    /// <summary>A hint on a node that has no other copy.</summary>
    RemoteHint,

    /// <summary>A hint on the coordinator, which may hold another copy: it does not count as one more node.</summary>
    LocalHint,
}

/// <summary>Counts the durable copies of one leaderless write. A mutable struct, so that it costs no allocation.</summary>
/// <param name="needed">Copies that the write's level asks for.</param>
/// <param name="hintsCount">Whether a hint counts toward <paramref name="needed"/>.</param>
internal struct QuorumCount(int needed, bool hintsCount)
{
    public readonly int Needed => needed;

    public readonly bool HintsCount => hintsCount;

    /// <summary>Above 1: this many different nodes must have the write, at every level.</summary>
    public int MinCopies { get; set; } = 1;

    /// <summary>Copies that count toward <see cref="Needed"/>.</summary>
    public int Copies { get; private set; }

    /// <summary>Nodes that count toward <see cref="MinCopies"/>.</summary>
    public int Nodes { get; private set; }

    public readonly bool IsBelowMinimum => MinCopies > 1 && Nodes < MinCopies;

    /// <summary>Copies still needed to meet both the level and the minimum.</summary>
    public readonly int Missing => Math.Max(needed - Copies, IsBelowMinimum ? MinCopies - Nodes : 0);

    public void Add(CopyKind kind)
    {
        Copies += kind == CopyKind.Owner || (hintsCount && kind != CopyKind.Joining) ? 1 : 0;
        Nodes += kind == CopyKind.LocalHint ? 0 : 1;
    }
}
