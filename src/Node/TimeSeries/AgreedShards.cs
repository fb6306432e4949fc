using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.TimeSeries;

/// <summary>Who keeps which points in a cluster that agrees by Raft, as this node sees it. Any thread.</summary>
/// <remarks>
/// A lone node without a database asks for no shards until it needs them. So the nodes of a new cluster become owners
/// together, and the settings for the shards can still be changed.
/// </remarks>
internal sealed class AgreedShards
{
    private readonly Lock _gate = new();
    private readonly IClusterSource _cluster;
    private readonly TimeSeriesStore _store;
    private readonly Action<bool, ShardPlacement?> _announce;
    private readonly Func<SchemaPosition?> _assumed;
    private readonly TaskCompletionSource _outdated = NewSignal();
    private TaskCompletionSource _changed = NewSignal(); // under _gate, as all below
    private TaskCompletionSource _serving = NewSignal();
    private (MetaRange, IReadOnlyList<NodeRecord>, IReadOnlyList<Setting>, NodeId) _seen;
    private (bool Keeps, ShardPlacement? Placement)? _announced;
    private ShardPlacement? _placement;
    private volatile bool _isNeeded;
    private volatile bool _isOpen;
    private volatile bool _hasLeft;
    private volatile ShardRouter? _offered;
    private volatile ShardRouter _current;

    /// <summary>Begins to follow.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="store">This node's points.</param>
    /// <param name="announce">Tells the cluster whether this node keeps points, and how they are placed.</param>
    /// <param name="assumed">Stands for the position of the store's schema until it has one.</param>
    public AgreedShards(
        IClusterSource cluster, TimeSeriesStore store, Action<bool, ShardPlacement?> announce,
        Func<SchemaPosition?> assumed)
    {
        (_cluster, _store, _announce, _assumed) = (cluster, store, announce, assumed);
        _placement = store.SeriesCount > 0 ? store.Placement : null;
        _isNeeded = store.HasDatabases;
        _current = ShardRouter.Closed(cluster.Self, store.Placement ?? new(new ShardingStrategy.BySeries(), 1));
        cluster.TopologyChanged += Look;
        Look();
    }

    /// <summary>Completes when the cluster turns out to have forgotten deletions that the store has missed.</summary>
    public Task Outdated => _outdated.Task;

    /// <summary>Completes at the next change of <see cref="Offered"/>.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>The cluster's newest map; null if it has no shards, or the store is withheld from it.</summary>
    public ShardRouter? Offered => _offered;

    /// <summary>That map once the store has been placed in its cluster. Until then, one without owners.</summary>
    public ShardRouter Current => _current;

    /// <summary>Completes when requests need not wait for shards, or once this node has left.</summary>
    public Task Serving
    {
        get
        {
            if (IsServing())
            {
                return Task.CompletedTask;
            }

            lock (_gate)
            {
                _serving = _serving.Task.IsCompleted ? NewSignal() : _serving;
                return IsServing() ? Task.CompletedTask : _serving.Task;
            }
        }
    }

    private SchemaPosition? Position => _store.Position ?? _assumed();

    /// <summary>
    /// Whether the store is outdated, or could still become so: the cluster forgets deletions without a former member
    /// until it counts that node again.
    /// </summary>
    public bool Withholds(Topology topology)
    {
        if (Position is not { } position || position.Cluster != topology.ClusterId)
        {
            return false;
        }

        var isCounted = topology.Find(_cluster.Self) is { } self && topology.HasPointsOn(self);
        return !isCounted || position.IsOutdatedIn(topology);
    }

    /// <summary>Whether the store's schema is still that of another cluster.</summary>
    public bool IsForeignTo(ClusterId cluster) => _store.Position is { } position && position.Cluster != cluster;

    /// <summary>Whether the store is placed by a map, and in its cluster.</summary>
    public bool Fits(ShardRouter map) => _store.Placement == map.Placement && !IsForeignTo(map.Ownership.Cluster);

    /// <summary>Has shards defined if there are none.</summary>
    public void Need()
    {
        if (!_isNeeded)
        {
            _isNeeded = true;
            Look();
        }
    }

    /// <summary>Replication runs, so requests may be served whenever the store fits.</summary>
    public void Open()
    {
        _isOpen = true;
        Look();
    }

    /// <summary>This node keeps none any more, and gets none.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            _hasLeft = true;
            Announce(keeps: false);
            _serving.TrySetResult();
        }
    }

    /// <summary>Takes in a change of the topology or of the store's placement.</summary>
    public void Look()
    {
        lock (_gate)
        {
            var (topology, self) = (_cluster.Topology, _cluster.Self);
            if (Position?.IsOutdatedIn(topology) == true)
            {
                _outdated.TrySetResult();
            }

            var seen = (topology.TimeSeries, topology.Machines, topology.Settings, self);
            if (seen != _seen)
            {
                _seen = seen;
                _offered = Withholds(topology) ? null : ShardRouter.Of(topology, self);
                Interlocked.Exchange(ref _changed, NewSignal()).SetResult();
            }

            Follow(self);
            if (!IsUnused(topology) && !_hasLeft && !Outdated.IsCompleted)
            {
                Announce(keeps: true);
            }

            if (IsServing())
            {
                _serving.TrySetResult();
            }
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool IsUnused(Topology topology) => !_isNeeded && topology is { Machines.Count: <= 1, Placement: null };

    /// <summary>It reads the topology itself, which changes just before <see cref="Look"/> is called.</summary>
    private bool IsServing()
    {
        var (topology, map) = (_cluster.Topology, _current);
        var hasMap = _isOpen && map.Nodes.Count > 0 && map.Ownership.Cluster == topology.ClusterId;
        return hasMap || _hasLeft || IsUnused(topology);
    }

    private void Follow(NodeId self)
    {
        if (_offered is { } map && Fits(map))
        {
            (_current, _placement, _isNeeded) = (map, map.Placement, true);
        }
        else if (_current.Nodes.Count > 0 || _current.Self != self)
        {
            _current = ShardRouter.Closed(self, _current.Placement);
        }
    }

    private void Announce(bool keeps)
    {
        var placement = _placement ?? WholeSeries(_cluster.Topology);
        if (_announced != (keeps, placement))
        {
            _announced = (keeps, placement);
            _announce(keeps, placement);
        }
    }

    /// <summary>Points that were stored without shards cannot be split by time. Null if the settings do not.</summary>
    private ShardPlacement? WholeSeries(Topology topology)
    {
        var shards = RangeSettings.Of(topology, RangeKind.TimeSeries).Shards;
        var wanted = new ShardPlacement(PointSettings.StrategyOf(topology), shards);
        return wanted.SplitsSeries && _store.SeriesCount > 0 ? new(new ShardingStrategy.BySeries(), shards) : null;
    }
}
