using Trefoil.Primitives;

namespace Trefoil.Consensus.Membership;

/// <summary>Detects members that died before this node started or joined. Gossip never introduces them.</summary>
/// <remarks>It counts probe intervals and not time, so a pause of this process declares no member dead.</remarks>
internal sealed class ExpectedMembers
{
    private readonly HashSet<NodeId> _failed = [];
    private readonly Dictionary<NodeId, int> _silentIntervals = [];
    private IReadOnlyList<(NodeId Id, HostPort Address)> _members = [];

    public bool HasFailed(NodeId id) => _failed.Contains(id);

    public void Set(IReadOnlyList<(NodeId Id, HostPort Address)> members) => _members = members;

    public void Reset(NodeId id)
    {
        _silentIntervals.Remove(id);
        _failed.Remove(id);
    }

    public void Reset()
    {
        _silentIntervals.Clear();
        _failed.Clear();
    }

    /// <summary>Ends a probe interval. Returns the members that have just reached the limit of silent ones.</summary>
    public List<Member> EndInterval(Func<NodeId, bool> isKnown, double limit)
    {
        List<Member> failed = [];
        foreach (var (id, address) in _members)
        {
            if (isKnown(id))
            {
                Reset(id);
            }
            else if (!HasFailed(id) && (_silentIntervals[id] = _silentIntervals.GetValueOrDefault(id) + 1) > limit)
            {
                _failed.Add(id);
                failed.Add(new Member(id, address, default, MemberState.Dead, 0, default));
            }
        }

        return failed;
    }
}
