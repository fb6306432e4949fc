using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Chooses for each shard whom to ask: its primary, and when that fails its replicas in turn. Remembers for one query who did.</summary>
/// <param name="router">Who keeps what. Asked anew each time: an owner may have been replaced since.</param>
/// <param name="unreachable">Nodes that lately did not answer other queries: they are asked last.</param>
internal sealed class OwnerChoice(Func<ShardRouter> router, UnreachableNodes unreachable)
{
    private readonly SortedDictionary<NodeId, string> _failures = [];
    private readonly SortedSet<NodeId> _behind = [];

    /// <summary>The shard is not offline, and has an owner that has not failed lately.</summary>
    public bool IsLikelyReadable(int id) => router().Shards[id] is { TakesReads: true } shard
        && shard.Owners.Any(owner => !_failures.ContainsKey(owner) && !unreachable.Has(owner));

    /// <summary>The nodes to ask, each with its shards.</summary>
    /// <exception cref="QueryFailure">A shard has nobody left.</exception>
    public SortedDictionary<NodeId, List<int>> Choose(IEnumerable<int> shards)
    {
        var (map, chosen) = (router(), new SortedDictionary<NodeId, List<int>>());
        foreach (var id in shards)
        {
            var shard = map.Shards[id];
            if (!shard.TakesReads)
            {
                throw new QueryFailure($"shard {id} is offline: try again later");
            }

            var living = shard.Owners.Where(owner => !_failures.ContainsKey(owner)).OrderBy(owner => unreachable.Has(owner) ? 2 : _behind.Contains(owner) ? 1 : 0).ToList();
            if (living.Count == 0)
            {
                throw new QueryFailure($"shard {id} is unavailable, no owner responds: {string.Join("; ", shard.Owners.Select(owner => $"{NameOf(owner)}: {_failures[owner]}"))}");
            }

            if (!chosen.TryGetValue(living[0], out var own))
            {
                chosen[living[0]] = own = [];
            }

            own.Add(id);
        }

        return chosen;
    }

    /// <summary>Whether a node has said that others know more: it is asked again only where there are none.</summary>
    public bool IsBehind(NodeId node) => _behind.Contains(node);

    /// <summary>The query fails rather than read a node that has just returned.</summary>
    public bool NeedsCaughtUp { get; init; }

    /// <summary>A node has just returned.</summary>
    public void Defer(NodeId node) =>
        _ = NeedsCaughtUp ? _failures.TryAdd(node, "it has not caught up yet") : _behind.Add(node);

    /// <summary>A node did not answer, or not to the end: it is not asked again.</summary>
    public void Fail(NodeId node, string reason)
    {
        _failures.TryAdd(node, reason);
        unreachable.Add(node);
    }

    public string NameOf(NodeId node) => router().Find(node)?.Name ?? node.ToString();
}
