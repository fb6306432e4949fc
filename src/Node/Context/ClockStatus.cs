using System.Collections.Concurrent;
using Trefoil.Assertions.Cluster;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.TimeSeries.Cluster;

namespace Trefoil.Node.Context;

/// <summary>What is known of this node's time, and of the times that its stores have issued. Any thread.</summary>
internal sealed class ClockStatus(IClusterSource cluster, TimeProvider time)
{
    /// <summary>Peers refuse every write of a store whose bound is further ahead.</summary>
    private const long MaxBoundAheadMs = PointCalls.MaxAheadMs + (2 * HybridClock.BoundStepMs);

    private const string Unconfirmed =
        "no other node has confirmed this node's clock since its start: start the others, or set the clocks";

    private readonly List<Keyspace> _doubtingKeys = [];
    private volatile ClockTrust _trust;
    private volatile bool _hasAdmittedPoints;

    /// <summary>A doubt begins only before any store is open.</summary>
    public ClockTrust Trust
    {
        get => _trust;
        set
        {
            lock (_doubtingKeys)
            {
                _trust = value;
                if (value != ClockTrust.Doubted)
                {
                    _doubtingKeys.ForEach(keys => keys.DoubtedExpiries = null);
                    _doubtingKeys.Clear();
                }
            }
        }
    }

    /// <summary>How the wall clock differs from the peers' by over a second; null if it does not.</summary>
    public string? Disagreement { get; set; }

    /// <summary>Has the verdict of the claims' stricter comparison; null while no claims are served.</summary>
    public AssertionCluster? Claims { get; set; }

    /// <summary>The stored bound of each store's hybrid clock, in Unix milliseconds.</summary>
    public ConcurrentDictionary<ModelStore, Func<long>> Bounds { get; } = [];

    /// <summary>Whether other nodes' stores are ahead too, so that they are no better than this node's.</summary>
    public bool ArePeersAhead { get; set; }

    /// <summary>Whether the peer that last answered has a confirmed clock, and no store that is ahead of it.</summary>
    public bool HasBetterPeer { get; set; }

    /// <summary>Why clients should use another node. One that has no better peer stays ready.</summary>
    public string? Unready => HasBetterPeer && StoresAhead.FirstOrDefault() is { } store
        ? $"{Describe(store)}: unless this node repairs itself, export what only it has, and replace it by an empty one"
        : null;

    public string? Doubt => Trust == ClockTrust.Doubted ? Unconfirmed : null;

    /// <summary>The doubt, where a majority can end it. Of two nodes, one must be able to serve alone.</summary>
    public string? BlockingDoubt => cluster.Topology.Machines.Count > ClockComparison.FewestPeers ? Doubt : null;

    public string? Problem =>
        Doubt ?? Disagreement ?? Claims?.ClockProblem ?? Unready ?? StoresAhead.Select(Describe).FirstOrDefault();

    public IEnumerable<ModelStore> StoresAhead => ModelStore.All.Where(IsAhead);

    public static string Describe(ModelStore store) =>
        $"the store of {store.Name} has times from a clock that was over ten minutes fast";

    /// <summary>Has a store keep its expired keys until the doubt ends.</summary>
    public void Register(Keyspace keys)
    {
        lock (_doubtingKeys)
        {
            if (Doubt is not null)
            {
                keys.DoubtedExpiries = new(keys);
                _doubtingKeys.Add(keys);
            }
        }
    }

    /// <summary>Null if writes are taken. Where one copy suffices, a node must take them without its peers.</summary>
    public string? WriteRefusal(RangeKind kind) =>
        Doubt is { } doubt && cluster.Topology.MinCopies(kind) > 1 ? doubt : null;

    /// <summary>The <see cref="WriteRefusal"/> for a client's points or schema change. Call it before each.</summary>
    public string? AdmitPoints()
    {
        var refusal = WriteRefusal(RangeKind.TimeSeries);
        if (refusal is null && !_hasAdmittedPoints)
        {
            _hasAdmittedPoints = true;
        }

        return refusal;
    }

    /// <summary>Whether only the store's upkeep asks for a doubted time, which must not raise its bound.</summary>
    public bool HasOnlyUpkeep(ModelStore store) => Doubt is not null && store == ModelStore.Points && !_hasAdmittedPoints;

    /// <summary>Retention has removed points too early from such a store, so it must answer nothing.</summary>
    public string? PointRefusal() => IsAhead(ModelStore.Points) && !ArePeersAhead
        && cluster.Topology.HadSecondCopies(RangeKind.TimeSeries)
            ? $"{Describe(ModelStore.Points)}: use another node until this one has replaced it"
            : null;

    private bool IsAhead(ModelStore store) => Trust == ClockTrust.Confirmed && Bounds.TryGetValue(store, out var bound)
        && bound() > time.GetUtcNow().ToUnixTimeMilliseconds() + MaxBoundAheadMs;
}
