using Trefoil.Primitives;
using Trefoil.Sharding.Planning;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>Counts ranges per member and picks the members that should gain or lose one. Ties are broken by id, so that
/// every leader decides the same.</summary>
internal sealed class RangeLoads
{
    private readonly SortedDictionary<NodeId, int> _loads = [];
    private readonly SortedDictionary<NodeId, RangeCandidate> _members = [];

    public RangeLoads(IEnumerable<RangeCandidate> members, IEnumerable<RangeDescriptor> ranges)
    {
        foreach (var member in members)
        {
            _members.Add(member.Node, member);
            _loads.Add(member.Node, 0);
        }

        foreach (var owner in ranges.SelectMany(range => range.Owners))
        {
            Add(owner.Node, 1);
        }
    }

    public bool Has(NodeId node) => _members.ContainsKey(node);

    public bool IsAlive(NodeId node) => _members.TryGetValue(node, out var member) && member.IsAlive;

    public bool IsGone(NodeId node) => _members.TryGetValue(node, out var member) && member.IsGone;

    public void Add(NodeId node, int count)
    {
        if (_loads.TryGetValue(node, out var load))
        {
            _loads[node] = load + count;
        }
    }

    /// <summary>Picks an additional owner: alive, in another zone if possible, with the fewest ranges. Null if there is
    /// no candidate.</summary>
    public NodeId? Lightest(IReadOnlyCollection<NodeId> beside)
    {
        (int Shared, int Load, NodeId Node)? best = null;
        foreach (var (node, member) in _members)
        {
            if (member is { IsAlive: true, IsGone: false } && !beside.Contains(node))
            {
                var candidate = (Neighbours(member, beside), _loads[node], node);
                best = best is null || candidate.CompareTo(best.Value) < 0 ? candidate : best;
            }
        }

        return best?.Node;
    }

    /// <summary>Picks the owner to drop: gone, else dead, else sharing a zone, else with the most ranges.</summary>
    public NodeId Surplus(IReadOnlyCollection<NodeId> owners) => owners.MaxBy(node => _members.TryGetValue(node, out var member)
        ? (member.IsGone ? 2 : member.IsAlive ? 0 : 1, Neighbours(member, owners), _loads[node], node)
        : (3, 0, 0, node));

    /// <summary>An owner swap that spreads the range over more zones or evens the load; null if none does.</summary>
    public (NodeId Comes, NodeId Goes)? Better(IReadOnlyCollection<NodeId> owners)
    {
        if (Lightest(owners) is not { } comes)
        {
            return null;
        }

        NodeId[] both = [.. owners, comes];
        var goes = Surplus(both);
        var zones = CountZones(both.Where(node => node != goes)) - CountZones(owners);
        return goes != comes && (zones > 0 || (zones == 0 && _loads[goes] >= _loads[comes] + 2)) ? (comes, goes) : null;
    }

    private int Neighbours(RangeCandidate member, IEnumerable<NodeId> nodes) =>
        Zones.Overlap(member.Node, nodes, ZoneOf);

    private int CountZones(IEnumerable<NodeId> nodes) => nodes.DistinctBy(ZoneOf).Count();

    /// <summary>A node without a zone is a zone of its own.</summary>
    private string ZoneOf(NodeId node) => Zones.Of(_members.GetValueOrDefault(node)?.Zone ?? "", node.ToString());
}
