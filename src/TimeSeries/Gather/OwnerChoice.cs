using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Chooses the node to query for each shard: this one if it has them all, else the primary, then the replicas
/// in turn. Remembers failures for one query.</summary>
/// <param name="router">Returns the shard map. Called for each choice, since an owner may have been replaced.</param>
/// <param name="unreachable">Nodes that recently failed other queries. They are tried last.</param>
internal sealed class OwnerChoice(Func<ShardRouter> router, UnreachableNodes unreachable)
{
    private readonly SortedDictionary<NodeId, string> _failures = [];
    private readonly SortedSet<NodeId> _behind = [];

    /// <summary>The shards that are not offline, have an owner that has not failed lately, and are confirmed.</summary>
    public List<int> LikelyReadable(List<int> shards)
    {
        var reachable = shards.FindAll(id => router().Shards[id] is { TakesReads: true } shard
            && shard.Owners.Any(owner => !_failures.ContainsKey(owner) && !unreachable.Has(owner)));
        return [.. reachable.Except(Readers?.Lacking(reachable, _failures.Keys) ?? [])];
    }

    /// <inheritdoc cref="Gatherer.PrefersSelf"/>
    public bool PrefersSelf { get; init; }

    /// <summary>Limits the choice to owners that have all acknowledged points; null if no barrier applies.</summary>
    public StatementReaders? Readers { get; init; }

    /// <summary>Whether the local copy is as good as the primary's. One that is cut off may get other writes.</summary>
    public bool IsHere(ShardRouter map, Shard shard) =>
        PrefersSelf && shard.Owners.Contains(map.Self) && !unreachable.IsCutOff(shard.Primary)
        && !_behind.Contains(map.Self) && !_failures.ContainsKey(map.Self);

    /// <summary>The nodes to query, each with its shards.</summary>
    /// <exception cref="QueryFailure">A shard has no owner left to try.</exception>
    public SortedDictionary<NodeId, List<int>> Choose(IEnumerable<int> shards)
    {
        var ids = shards.ToList();
        var (map, chosen) = (MapWithReaders(ids), new SortedDictionary<NodeId, List<int>>());
        if (ids.Count > 0 && ids.TrueForAll(id => IsHere(map, map.Shards[id]) && MayAsk(id, map.Self)))
        {
            return new() { [map.Self] = ids };
        }

        foreach (var id in ids)
        {
            var living = map.Shards[id].Owners.Where(owner => MayAsk(id, owner)).OrderBy(owner => unreachable.Has(owner) ? 2 : _behind.Contains(owner) ? 1 : 0).ToList();
            if (!chosen.TryGetValue(living[0], out var own))
            {
                chosen[living[0]] = own = [];
            }

            own.Add(id);
        }

        return chosen;
    }

    /// <summary>Whether a node reported that it is behind. It is retried only if no better owner is left.</summary>
    public bool IsBehind(NodeId node) => _behind.Contains(node);

    /// <summary>If true, the query fails rather than read from a node that has not caught up.</summary>
    public bool NeedsCaughtUp { get; init; }

    /// <summary>Records that a node has not caught up yet.</summary>
    public void Defer(NodeId node) =>
        _ = NeedsCaughtUp ? _failures.TryAdd(node, "it has not caught up yet") : _behind.Add(node);

    /// <summary>Records that a node's reply was missing or incomplete. This query does not retry it.</summary>
    public void Fail(NodeId node, string reason)
    {
        _failures.TryAdd(node, reason);
        unreachable.Add(node);
    }

    public string NameOf(NodeId node) => router().Find(node)?.Name ?? node.ToString();

    /// <summary>
    /// Whether a node that keeps a query waiting is silent, while other owners of these shards are left.
    /// </summary>
    public bool ShouldSkip(NodeId node, IEnumerable<uint> shards) => Readers?.ShouldSkip(node) == true
        && shards.All(id => router().Shards[(int)id].Owners.Any(owner => owner != node && !_failures.ContainsKey(owner)));

    private bool MayAsk(int shard, NodeId owner) =>
        !_failures.ContainsKey(owner) && Readers?.Allows(shard, owner) != false;

    /// <summary>A map in which each of these shards has an owner that may be asked.</summary>
    private ShardRouter MapWithReaders(List<int> shards)
    {
        while (true)
        {
            var map = router();
            shards.ForEach(id => RequireOwner(map.Shards[id]));
            Readers?.Find(shards, _failures.Keys);
            var moved = shards.FindAll(id => !map.Shards[id].Owners.Any(owner => MayAsk(id, owner)));
            if (moved.Count == 0 && (Readers is null || map == router()))
            {
                return map;
            }

            moved.ForEach(Readers!.Forget);
        }
    }

    private void RequireOwner(Shard shard)
    {
        if (!shard.TakesReads)
        {
            throw new QueryFailure($"shard {shard.Id} is offline: try again later");
        }

        if (shard.Owners.All(_failures.ContainsKey))
        {
            var reasons = string.Join("; ", shard.Owners.Select(owner => $"{NameOf(owner)}: {_failures[owner]}"));
            throw new QueryFailure($"shard {shard.Id} is unavailable, no owner responds: {reasons}");
        }
    }
}
