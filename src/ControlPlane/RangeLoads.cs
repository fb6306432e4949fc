using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>Counts ranges per member and picks the members that should gain or lose one. Ties are broken by id, so that
/// every leader decides the same.</summary>
internal sealed class RangeLoads
{
    private readonly Dictionary<NodeId, Holder> _byId = []; // looked up, never walked
    private readonly List<Holder> _usable = [];

    public RangeLoads(IEnumerable<RangeCandidate> members, IEnumerable<RangeDescriptor> ranges)
    {
        // A zone is known by its first member. A node without a zone is a zone of its own.
        var zones = new Dictionary<string, int>(StringComparer.Ordinal); // looked up, never walked
        foreach (var member in members)
        {
            zones.TryAdd(member.Zone, _byId.Count);
            var holder = new Holder(member, member.Zone.Length == 0 ? _byId.Count : zones[member.Zone]);
            _byId.Add(member.Node, holder);
            if (member is { IsAlive: true, IsGone: false })
            {
                _usable.Add(holder);
            }
        }

        _usable.Sort(static (a, b) => a.Member.Node.CompareTo(b.Member.Node));
        foreach (var owner in ranges.SelectMany(range => range.Owners))
        {
            Add(owner.Node, 1);
        }
    }

    public bool Has(NodeId node) => _byId.ContainsKey(node);

    public bool IsAlive(NodeId node) => _byId.TryGetValue(node, out var holder) && holder.Member.IsAlive;

    public bool IsGone(NodeId node) => _byId.TryGetValue(node, out var holder) && holder.Member.IsGone;

    public void Add(NodeId node, int count) => _byId.GetValueOrDefault(node)?.Load += count;

    /// <summary>Picks an additional owner: alive, in another zone if possible, with the fewest ranges. Null if there is
    /// no candidate.</summary>
    public NodeId? Lightest(IReadOnlyCollection<NodeId> beside)
    {
        var (others, best, fewest) = (HoldersOf(beside), (Holder?)null, int.MaxValue);
        foreach (var holder in _usable)
        {
            var shared = holder.Neighbours(others);
            if ((shared < fewest || (shared == fewest && holder.Load < best!.Load)) && !others.Contains(holder))
            {
                (best, fewest) = (holder, shared);
            }
        }

        return best?.Member.Node;
    }

    /// <summary>Picks the owner to drop: gone, else dead, else sharing a zone, else with the most ranges.</summary>
    public NodeId Surplus(IReadOnlyCollection<NodeId> owners)
    {
        var all = HoldersOf(owners);
        return owners.MaxBy(node => _byId.TryGetValue(node, out var holder)
            ? (holder.Member.IsGone ? 2 : holder.Member.IsAlive ? 0 : 1, holder.Neighbours(all), holder.Load, node)
            : (3, 0, 0, node));
    }

    /// <summary>An owner swap that spreads the range over more zones or evens the load; null if none does.</summary>
    public (NodeId Comes, NodeId Goes)? Better(IReadOnlyCollection<NodeId> owners)
    {
        if (Lightest(owners) is not { } comes)
        {
            return null;
        }

        NodeId[] both = [.. owners, comes];
        var goes = Surplus(both);
        var zones = CountZones([.. both.Where(node => node != goes)]) - CountZones(owners);
        return goes != comes && (zones > 0 || (zones == 0 && _byId[goes].Load >= _byId[comes].Load + 2))
            ? (comes, goes)
            : null;
    }

    private List<Holder> HoldersOf(IReadOnlyCollection<NodeId> nodes)
    {
        var holders = new List<Holder>(nodes.Count);
        foreach (var node in nodes)
        {
            if (_byId.TryGetValue(node, out var holder))
            {
                holders.Add(holder);
            }
        }

        return holders;
    }

    /// <summary>A node that is no member is a zone of its own.</summary>
    private int CountZones(IReadOnlyCollection<NodeId> nodes)
    {
        var holders = HoldersOf(nodes);
        return nodes.Count - holders.Count + holders.DistinctBy(holder => holder.Zone).Count();
    }

    private sealed class Holder(RangeCandidate member, int zone)
    {
        public RangeCandidate Member => member;

        public int Zone => zone;

        public int Load { get; set; }

        public int Neighbours(List<Holder> group)
        {
            var count = 0;
            foreach (var other in group)
            {
                count += other != this && other.Zone == zone ? 1 : 0;
            }

            return count;
        }
    }
}
