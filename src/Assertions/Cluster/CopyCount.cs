using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>Counts the durable copies of one write in one range, until there are as many as were asked for or there cannot be.</summary>
/// <remarks>
/// Records only unite, so a copy counts wherever it is kept: a member that keeps it for an owner that is away is as good as the owner, except where
/// every owner itself was asked for. A node counts once, however many it keeps a copy for. Not thread-safe.
/// </remarks>
/// <param name="level">What was asked for.</param>
/// <param name="serving">The owners that serve the range: they say how many copies a level asks for. One that still catches up counts as one who keeps it for an owner.</param>
internal sealed class CopyCount(AckLevel level, IReadOnlyList<NodeId> serving)
{
    private readonly List<NodeId> _copies = [];
    private readonly List<(NodeId Node, bool IsPending)> _asked = [];
    private QuorumCount _count = new(AckLevels.CopiesOf(level, Math.Max(1, serving.Count)), level != AckLevel.All);

    /// <summary>Copies that are wanted.</summary>
    public int Needed => _count.Needed;

    /// <summary>Who has a copy that counts, in the order in which they said so.</summary>
    public IReadOnlyList<NodeId> Copies => _copies;

    /// <summary>Enough are durable: the client may hear it.</summary>
    public bool IsEnough => Missing == 0;

    /// <summary>How many more are needed.</summary>
    public int Missing => _count.Missing;

    internal IReadOnlyList<NodeId> Serving => serving;

    /// <summary>The level asks for a majority, but the copies on serving owners alone are none.</summary>
    internal bool LacksQuorum => level >= AckLevel.Quorum && 2 * _copies.Count(serving.Contains) <= serving.Count;

    /// <summary>A serving owner has not answered yet, whose copy is worth more than a hint or a learner's.</summary>
    internal bool AwaitsOwner => LacksQuorum && _asked.Exists(each => each.IsPending && serving.Contains(each.Node));

    /// <summary>The cluster's minimum of copies, which holds at every level.</summary>
    internal int MinCopies { get => _count.MinCopies; init => _count.MinCopies = value; }

    /// <summary>True if a copy for an owner that is away would count.</summary>
    public bool TakesHints => _count.HintsCount || serving.Count < MinCopies;

    /// <summary>A node has it on its disk; whether as an owner or for one, it knows from the range.</summary>
    public void Add(NodeId node)
    {
        var owns = serving.Contains(node);
        if ((owns || TakesHints) && !_copies.Contains(node))
        {
            _copies.Add(node);
            _count.Add(owns ? CopyKind.Owner : CopyKind.RemoteHint);
        }
    }

    /// <summary>The count for a write to a range. A range without owners is stored on this node alone.</summary>
    internal static CopyCount For(ClusterMap map, AckLevel level, RangeDescriptor? range)
    {
        IReadOnlyList<NodeId> owners = range is { Owners.Count: > 0 }
            ? [.. range.Owners.Where(owner => owner.IsServing).Select(owner => owner.Node)]
            : [map.Self];
        return new CopyCount(level, owners) { MinCopies = map.MinCopies };
    }

    /// <summary>The write was sent to a peer. <see cref="Answered"/> must follow.</summary>
    internal void Sent(NodeId peer) => _asked.Add((peer, true));

    internal void Answered(NodeId peer, bool isStored)
    {
        _asked[_asked.FindIndex(each => each.Node == peer)] = (peer, false);
        if (isStored)
        {
            Add(peer);
        }
    }

    /// <summary>Stops relying on the answers that are outstanding. They still count if they arrive.</summary>
    internal void Stalled()
    {
        for (var i = 0; i < _asked.Count; i++)
        {
            _asked[i] = (_asked[i].Node, IsPending: false);
        }
    }

    /// <summary>True if the pending answers cannot complete the count, and a hint on this peer would help.</summary>
    internal bool NeedsHintOn(ClusterPeer peer) =>
        peer is { IsAlive: true, KeepsAssertions: true } && TakesHints
        && Missing > _asked.Count(each => each.IsPending) && !_asked.Exists(each => each.Node == peer.Id);

    /// <summary>The target of the next hint: an owner with neither a copy nor a pending answer.</summary>
    internal NodeId HintTarget(RangeDescriptor? range) => range?.Owners.Select(owner => owner.Node)
        .FirstOrDefault(node => !_copies.Contains(node) && !_asked.Contains((node, true))) ?? NodeId.None;
}
