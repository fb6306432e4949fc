namespace Trefoil.Replication.Quorums;

/// <summary>Where the hint for an owner that lacks a write is kept. That also says when a hint is made.</summary>
internal enum HintPlace
{
    /// <summary>On the coordinator, for each peer that fails transiently, also after the decision.</summary>
    Coordinator,

    /// <summary>On another member, and only while the pending answers cannot bring the missing copies.</summary>
    Member,
}

/// <summary>What a <see cref="QuorumWrite"/> asks for. Each level of each data model has one instance.</summary>
/// <param name="Level">How many copies it needs, given the number of owners.</param>
/// <param name="Hints">Where its hints are kept.</param>
internal sealed record WritePolicy(Consistency Level, HintPlace Hints)
{
    public static readonly WritePolicy PointsAny = new(Consistency.Any, HintPlace.Coordinator) { HintsCount = true };
    public static readonly WritePolicy PointsOne = new(Consistency.One, HintPlace.Coordinator);
    public static readonly WritePolicy PointsQuorum = new(Consistency.Quorum, HintPlace.Coordinator);
    public static readonly WritePolicy PointsAll = new(Consistency.All, HintPlace.Coordinator);

    public static readonly WritePolicy ClaimsLocal = new(Consistency.One, HintPlace.Member) { HintsCount = true };

    public static readonly WritePolicy ClaimsOne =
        new(Consistency.One, HintPlace.Member) { HintsCount = true, FewestCopies = 2 };

    public static readonly WritePolicy ClaimsQuorum =
        new(Consistency.Quorum, HintPlace.Member) { HintsCount = true, AwaitsMajority = true };

    public static readonly WritePolicy ClaimsAll = new(Consistency.All, HintPlace.Member) { AwaitsMajority = true };

    /// <summary>A durable hint takes the place of an owner's copy.</summary>
    public bool HintsCount { get; private init; }

    /// <summary>Where members keep the hints, any copy on a node that is no owner counts as a hint does.</summary>
    public bool NonOwnersCount => HintsCount && Hints == HintPlace.Member;

    /// <summary>With enough copies, it still waits for pending owners until a majority of the owners has it.</summary>
    public bool AwaitsMajority { get; private init; }

    private int FewestCopies { get; init; } = 1;

    public static WritePolicy OfPoints(Consistency level) => level switch
    {
        Consistency.Any => PointsAny,
        Consistency.One => PointsOne,
        Consistency.Quorum => PointsQuorum,
        _ => PointsAll,
    };

    /// <summary>The copies that a write needs. Without a serving owner it needs as many as with one.</summary>
    public int CopiesOf(int owners) => Math.Max(FewestCopies, Consistencies.CopiesOf(Level, Math.Max(1, owners)));
}
