using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Shards that the same nodes keep, whose points therefore travel together.</summary>
/// <param name="Owners">Who keeps them.</param>
/// <param name="Joining">Who gets what is written besides.</param>
/// <param name="Closed">The shard if it takes no writes now. It is then a group by itself, so that errors name it.</param>
internal sealed record OwnerGroup(IReadOnlyList<NodeId> Owners, IReadOnlyList<NodeId> Joining, Shard? Closed);

/// <summary>All shards of a router by who keeps them. Immutable.</summary>
internal sealed class OwnerGroups
{
    private readonly int[] _byShard;

    public OwnerGroups(ShardRouter router)
    {
        Router = router;
        var groups = new List<OwnerGroup>();
        var known = new Dictionary<string, int>(); // looked up, never walked
        _byShard = new int[router.Shards.Count];
        foreach (var shard in router.Shards)
        {
            NodeId[] owners = [.. shard.Owners.Order()];
            NodeId[] joining = [.. shard.Joining.Order()];
            var name = $"{string.Join(' ', owners)}/{string.Join(' ', joining)}/{(shard.TakesWrites ? -1 : shard.Id)}";
            if (!known.TryGetValue(name, out var number))
            {
                known.Add(name, number = groups.Count);
                groups.Add(new OwnerGroup(owners, joining, shard.TakesWrites ? null : shard));
            }

            _byShard[shard.Id] = number;
        }

        All = groups;
    }

    /// <summary>Whose shards they are.</summary>
    public ShardRouter Router { get; }

    /// <summary>One where all nodes keep everything.</summary>
    public IReadOnlyList<OwnerGroup> All { get; }

    /// <summary>The fence of a write to one group.</summary>
    public WriteFence FenceOf(OwnerGroup group) =>
        new(Router.Ownership, Router.Ownership.Ranges.Where(range => All[IndexOf(range.Shard)] == group));

    /// <summary>The place in <see cref="All"/> of who keeps a shard.</summary>
    public int IndexOf(int shard) => _byShard[shard];
}
