using Trefoil.Primitives;

namespace Trefoil.Assertions.Cluster;

/// <summary>Counts the durable copies of one write in one range, until there are as many as were asked for or there cannot be.</summary>
/// <remarks>
/// Records only unite, so a copy counts wherever it is kept: a member that keeps it for an owner that is away is as good as the owner, except where
/// every owner itself was asked for. A node counts once, however many it keeps a copy for. Not thread-safe.
/// </remarks>
/// <param name="level">What was asked for.</param>
/// <param name="serving">The owners that serve the range: they say how many copies a level asks for. One that still catches up counts as one who keeps it for an owner.</param>
public sealed class CopyCount(AckLevel level, IReadOnlyList<NodeId> serving)
{
    private readonly List<NodeId> _copies = [];
    private int _ownersWithCopy;

    /// <summary>Copies that are wanted.</summary>
    public int Needed { get; } = AckLevels.CopiesOf(level, Math.Max(1, serving.Count));

    /// <summary>Who has a copy that counts, in the order in which they said so.</summary>
    public IReadOnlyList<NodeId> Copies => _copies;

    /// <summary>Enough are durable: the client may hear it.</summary>
    public bool IsEnough => Missing == 0;

    /// <summary>How many more are needed.</summary>
    public int Missing => Math.Max(
        Math.Max(0, MinCopies - _copies.Count), Needed - (level == AckLevel.All ? _ownersWithCopy : _copies.Count));

    /// <summary>The cluster's minimum of copies, which holds at every level.</summary>
    internal int MinCopies { get; init; } = 1;

    /// <summary>True if a copy for an owner that is away would count.</summary>
    public bool TakesHints => level != AckLevel.All || serving.Count < MinCopies;

    /// <summary>A node has it on its disk; whether as an owner or for one, it knows from the range.</summary>
    public void Add(NodeId node)
    {
        var owns = IsServing(node);
        if ((owns || TakesHints) && !_copies.Contains(node))
        {
            _copies.Add(node);
            _ownersWithCopy += owns ? 1 : 0;
        }
    }

    private bool IsServing(NodeId node)
    {
        for (var i = 0; i < serving.Count; i++)
        {
            if (serving[i] == node)
            {
                return true;
            }
        }

        return false;
    }
}
