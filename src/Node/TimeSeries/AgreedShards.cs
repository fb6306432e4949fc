using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Node.TimeSeries;

/// <summary>Who keeps which points in a cluster that agrees by Raft, as this node sees it. Any thread.</summary>
/// <remarks>
/// A node that has always been alone needs no shards, and pays nothing for them, unless parts of one series are to lie in several. Before it stores a point it has the cluster
/// define some all the same, with itself as their only owner: whoever joins later is then known to have nothing of them yet. While it has none it does not, so that the
/// nodes of a new cluster become owners together.
/// </remarks>
internal sealed class AgreedShards
{
    private readonly Lock _gate = new();
    private readonly IClusterSource _cluster;
    private readonly Action<bool, ShardPlacement?> _announce;
    private readonly Func<bool> _hasPoints;
    private readonly Func<SchemaPosition?> _position;
    private readonly TaskCompletionSource _outdated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<bool> _isSoleOwner = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ShardPlacement> _placed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ShardPlacement> _displaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (MetaRange, IReadOnlyList<NodeRecord>, IReadOnlyList<Setting>, NodeId) _seen; // under _gate, as all below
    private ShardPlacement? _placement;
    private bool _hasLeft;
    private (bool Keeps, ShardPlacement? Placement)? _announced;
    private volatile ShardRouter _current;

    /// <summary>Begins to follow.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="announce">Tells the cluster whether this node keeps time series, and how they are placed already.</param>
    /// <param name="placement">How the points here are placed; null if they have no shards yet.</param>
    /// <param name="hasPoints">Whether there are any by now.</param>
    /// <param name="endpoints">Of this node.</param>
    /// <param name="position">Of the store's schema.</param>
    public AgreedShards(
        IClusterSource cluster, Action<bool, ShardPlacement?> announce, ShardPlacement? placement, Func<bool> hasPoints,
        NodeEndpoints endpoints, Func<SchemaPosition?> position)
    {
        _position = position;
        (_cluster, _announce, _placement, _hasPoints) = (cluster, announce, placement, hasPoints);
        _current = ShardRouter.Alone(cluster.Self, endpoints);
        if (placement is not null)
        {
            _needed.SetResult();
        }

        cluster.TopologyChanged += Look;
        Look();
    }

    /// <summary>Completes when points need shards: there are other nodes, or were.</summary>
    public Task Needed => _needed.Task;

    /// <summary>Completes when the cluster has shards, too.</summary>
    public Task<ShardPlacement> Placed => _placed.Task;

    /// <summary>Completes when this node has come into a cluster that places points in another way than its store has them.</summary>
    public Task<ShardPlacement> Displaced => _displaced.Task;

    /// <summary>Completes when the cluster turns out to have forgotten deletions that the store has missed.</summary>
    public Task Outdated => _outdated.Task;

    /// <summary>The newest map. A node that has always been alone keeps everything; between two clusters nobody keeps anything.</summary>
    public ShardRouter Current => _current;

    public bool IsAlone => _cluster.Topology.Machines.Count <= 1;

    /// <summary>
    /// Whether the store is outdated, or could still become so: the cluster forgets deletions without a former member
    /// until it counts that node again.
    /// </summary>
    public bool Withholds(Topology topology)
    {
        if (_position() is not { } position || position.Cluster != topology.ClusterId)
        {
            return false;
        }

        var isCounted = topology.Find(_cluster.Self) is { } self && topology.HasPointsOn(self);
        return !isCounted || position.IsOutdatedIn(topology);
    }

    /// <summary>Has shards defined if there are none: this node has points.</summary>
    public void Join() => Announce(keeps: true);

    /// <summary>Has shards defined before a lone node's first point. False if other nodes have joined first.</summary>
    public Task<bool> BecomeSoleOwnerAsync()
    {
        if (!_isSoleOwner.Task.IsCompleted)
        {
            Join();
        }

        return _isSoleOwner.Task;
    }

    /// <summary>This node keeps none any more, and gets none.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            _hasLeft = true;
        }

        Announce(keeps: false);
    }

    private void Announce(bool keeps)
    {
        lock (_gate)
        {
            var placement = _placement ?? Needs(_cluster.Topology);
            if (_announced != (keeps, placement) && !(keeps && _hasLeft))
            {
                _announced = (keeps, placement);
                _announce(keeps, placement);
            }
        }
    }

    /// <summary>Where there are points already their series stay whole, whatever the settings say; null if that makes no difference.</summary>
    private ShardPlacement? Needs(Topology topology)
    {
        var wanted = new ShardPlacement(PointSettings.StrategyOf(topology), RangeSettings.Of(topology, RangeKind.TimeSeries).Shards);
        return wanted.SplitsSeries && _hasPoints() ? wanted with { Strategy = new ShardingStrategy.BySeries() } : null;
    }

    private void Look()
    {
        lock (_gate)
        {
            var (topology, self) = (_cluster.Topology, _cluster.Self);
            if (topology.Machines.Count > 1 || (!_needed.Task.IsCompleted && new ShardPlacement(PointSettings.StrategyOf(topology), 1).SplitsSeries && !_hasPoints()))
            {
                _needed.TrySetResult();
            }

            if (_position()?.IsOutdatedIn(topology) == true)
            {
                _hasLeft = true;
                _outdated.TrySetResult();
            }

            var seen = (topology.TimeSeries, topology.Machines, topology.Settings, self);
            if (_needed.Task.IsCompleted && seen != _seen)
            {
                _seen = seen;
                Follow(Withholds(topology) ? null : ShardRouter.Of(topology, self), self);
            }

            if (topology.Placement is not null || _needed.Task.IsCompleted)
            {
                Announce(keeps: true);
                _isSoleOwner.TrySetResult(!_needed.Task.IsCompleted);
            }
        }
    }

    private void Follow(ShardRouter? map, NodeId self)
    {
        if (map is not null && (_placement ??= map.Placement) == map.Placement)
        {
            _current = map;
            _placed.TrySetResult(map.Placement);
            return;
        }

        // Of the cluster that this node was in, nobody keeps anything for it any more.
        _current = _current.Closed(self);
        if (map is not null)
        {
            _hasLeft = true;
            _displaced.TrySetResult(map.Placement);
        }
    }
}
