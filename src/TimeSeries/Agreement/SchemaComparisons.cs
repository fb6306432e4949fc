using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>A comparison with another node.</summary>
/// <param name="Peer">The other node.</param>
/// <param name="Session">What to ask whom.</param>
internal sealed record SchemaComparison(ShardNode Peer, SyncSession Session);

/// <summary>Decides when this node compares with which other what all must agree on: at once after a start, then every few seconds. Who was away when something was said gets it so.</summary>
/// <remarks>After a comparison both know the same. Synchronous, one owner, <c>now</c> since any fixed instant: the driver runs the sessions.</remarks>
/// <param name="random">Spreads comparisons over time.</param>
internal sealed class SchemaComparisons(Prng random)
{
    /// <summary>The least time between two comparisons with one node. It is longer with more than two peers.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    private readonly SyncPlan _plan = new(random, Interval);
    private readonly SortedSet<NodeId> _looked = [];
    private ShardRouter? _map;

    /// <summary>Every other node has been asked, and those that are there have answered.</summary>
    public bool HasLooked => _map is { } map && map.Nodes.All(node => node.Id == map.Self || _looked.Contains(node.Id));

    /// <inheritdoc cref="SyncPlan.NextUrgent"/>
    internal TimeSpan NextUrgent(TimeSpan now) => _plan.NextUrgent(now);

    /// <summary>Takes in who there is.</summary>
    public void Follow(ShardRouter map, TimeSpan now)
    {
        if (map != _map)
        {
            _map = map;
            var pairs = map.Nodes.Where(node => node.Id != map.Self).Select(PairOf);
            _plan.Update(pairs.Select(pair => new SyncTarget(pair, IsServing: true) { IsGossiped = true }), now);
        }
    }

    /// <summary>The comparison that is due longest, which begins now; null if none is.</summary>
    public SchemaComparison? Begin(TimeSpan now) => _plan.Begin(now) is { } pair ? new SchemaComparison(_map!.Find(pair.Node)!, new SyncSession(default)) : null;

    /// <summary>A comparison is over, or was broken off.</summary>
    public void End(SchemaComparison comparison, TimeSpan now)
    {
        _looked.Add(comparison.Peer.Id);
        _plan.End(PairOf(comparison.Peer), comparison.Session.Report.Failure is null, now);
    }

    private static SyncPair PairOf(ShardNode node) => new(Set: 0, node.Id);
}
