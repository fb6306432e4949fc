using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Sharding.Routing;

/// <summary>Who keeps which points, as one node sees it. Immutable, so any thread reads it without a lock; a change is another router.</summary>
internal sealed class ShardRouter
{
    private readonly Shard[] _shards;
    private readonly SortedDictionary<NodeId, ShardNode> _nodes = [];

    /// <param name="self">The node that asks.</param>
    /// <param name="placement">Which shard a point is in.</param>
    /// <param name="mode">How writes are acknowledged unless one asks for something else.</param>
    /// <param name="nodes">Every node that a shard names, and others that may coordinate.</param>
    /// <param name="shards">One for each number, ascending.</param>
    public ShardRouter(NodeId self, ShardPlacement placement, ReplicationMode mode, IEnumerable<ShardNode> nodes, IEnumerable<Shard> shards)
    {
        (Self, Placement, Mode, _shards) = (self, placement, mode, [.. shards]);
        foreach (var node in nodes)
        {
            _nodes.Add(node.Id, node);
        }

        if (_shards.Length != placement.ShardCount || _shards.Index().Any(shard => shard.Item.Id != shard.Index))
        {
            throw new ArgumentException($"There must be one shard for each number from 0 to {placement.ShardCount - 1}", nameof(shards));
        }
    }

    /// <summary>The node that asks.</summary>
    public NodeId Self { get; }

    /// <summary>Which shard a point is in.</summary>
    public ShardPlacement Placement { get; }

    /// <summary>How writes are acknowledged unless one asks for something else.</summary>
    public ReplicationMode Mode { get; }

    /// <summary>The fewest nodes on which a write is acknowledged, whatever level it asks for.</summary>
    internal int MinCopies { get; init; } = 1;

    /// <summary>The cluster has only two nodes, and <see cref="MinCopies"/> is two.</summary>
    internal bool IsPair { get; init; }

    /// <summary>Whether a write at the default level needs a second node, whichever shard it is for.</summary>
    internal bool NeedsSecondNode => MinCopies > 1
        || (Mode != ReplicationMode.Asynchronous && Nodes.Count > 1 && _shards.All(shard => shard.Owners.Count > 1));

    /// <summary>The same owners as ranges, one for each shard.</summary>
    internal Ownership Ownership
    {
        get => field ??= new(Self, _shards.Select(RangeOf))
        {
            StaticPeers = [.. _nodes.Keys.Where(node => node != Self)],
        };
        private init;
    }

    /// <summary>All shards, by number.</summary>
    public IReadOnlyList<Shard> Shards => _shards;

    /// <summary>All nodes, by id.</summary>
    public IReadOnlyCollection<ShardNode> Nodes => _nodes.Values;

    /// <summary>Shards that this node is primary for.</summary>
    public IEnumerable<Shard> LocalPrimaryShards => PrimaryShardsOf(Self);

    /// <summary>Shards that this node keeps.</summary>
    public IEnumerable<Shard> LocalShards => ShardsOf(Self);

    /// <summary>The map that a cluster file describes.</summary>
    public static ShardRouter Of(ClusterFile file)
    {
        var replicas = new List<NodeId>[file.ShardCount];
        var primaries = new ClusterFileNode[file.ShardCount];
        for (var shard = 0; shard < replicas.Length; shard++)
        {
            replicas[shard] = [];
        }

        foreach (var node in file.Nodes)
        {
            node.Shards.ToList().ForEach(shard => primaries[shard] = node);
            node.ReplicaShards.ToList().ForEach(shard => replicas[shard].Add(node.Record.Id));
        }

        return new ShardRouter(
            file.Self.Record.Id,
            new ShardPlacement(file.Strategy, file.ShardCount),
            file.ReplicationMode,
            file.Nodes.Select(node => new ShardNode(node.Record.Id, node.Name, node.Record.Endpoints) { Tags = node.Tags }),
            primaries.Select((node, shard) => new Shard(
                shard, node.Record.Id, ShardNode.LineProtocolOf(node.Record.Endpoints), replicas[shard],
                file.States[shard] ?? ShardState.Active)));
    }

    /// <summary>The map that the members of a cluster have agreed on; null while no shards are defined.</summary>
    /// <remarks>All of it is committed, health too (<see cref="NodeRecord.IsAway"/>): nodes that show one version have one map.</remarks>
    public static ShardRouter? Of(Topology topology, NodeId self)
    {
        var (states, endpointsOf) = (ShardStates.Of(topology), topology.Endpoints());
        return topology.Placement is not { } placement ? null : new ShardRouter(
            self,
            placement,
            PointSettings.ModeOf(topology),
            topology.Machines
                .Where(node => node.Id == self || topology.HasPointsOn(node))
                .Select(node => new ShardNode(node.Id, new HostPort(node.Endpoints.Host, node.Endpoints.RespPort).ToString(), endpointsOf(node))),
            topology.TimeSeries.Ranges.Select(shard => ShardOf(topology, shard, states[shard.Shard])))
        {
            MinCopies = topology.MinCopies(RangeKind.TimeSeries),
            IsPair = topology.MinCopies(RangeKind.TimeSeries) > topology.MinCopies() && !topology.IsRemoved(),
            Ownership = Ownership.Of(topology, RangeKind.TimeSeries, self, topology.TimeSeries),
        };
    }

    /// <summary>Shards that nobody is known to keep: reads and writes are refused, to be tried again.</summary>
    public static ShardRouter Closed(NodeId self, ShardPlacement placement) => new(
        self, placement, ReplicationMode.Quorum, [],
        Enumerable.Range(0, placement.ShardCount)
            .Select(id => new Shard(id, NodeId.None, default, [], ShardState.Offline)));

    /// <summary>The shard that a point is in; see <see cref="ShardPlacement.ShardOf"/>.</summary>
    public Shard Route(ulong measurement, ulong series, long timeNs) => _shards[Placement.ShardOf(measurement, series, timeNs)];

    /// <summary>The node with this id; null if the map has none.</summary>
    public ShardNode? Find(NodeId node) => _nodes.GetValueOrDefault(node);

    /// <summary>Whether this node is the shard's primary.</summary>
    public bool IsPrimaryFor(int shard) => _shards[shard].Primary == Self;

    /// <summary>Whether this node keeps the shard.</summary>
    public bool Holds(int shard) => _shards[shard].Owners.Contains(Self);

    /// <summary>Shards that a node keeps.</summary>
    public IEnumerable<Shard> ShardsOf(NodeId node) => _shards.Where(shard => shard.Owners.Contains(node));

    /// <summary>Shards that a node is primary for.</summary>
    public IEnumerable<Shard> PrimaryShardsOf(NodeId node) => _shards.Where(shard => shard.Primary == node);

    /// <summary>The owners are rotated so that the primary is the preferred one.</summary>
    private static RangeDescriptor RangeOf(Shard shard)
    {
        List<RangeOwner> owners =
        [
            .. shard.Owners.Select(node => new RangeOwner(node, IsServing: true)),
            .. shard.Joining.Select(node => new RangeOwner(node, IsServing: false)),
        ];
        var id = shard.Id + 1;
        var turn = id % Math.Max(1, owners.Count);
        return new((ulong)id, shard.Id, default, default, shard.Generation, [.. owners.TakeLast(turn), .. owners.SkipLast(turn)]);
    }

    private static Shard ShardOf(Topology topology, RangeDescriptor range, ShardState? set)
    {
        NodeRecord[] serving =
        [
            .. Enumerable.Range(0, range.Owners.Count).Select(range.Preferred).Where(owner => owner.IsServing).Select(owner => topology.Find(owner.Node)!)
                .OrderBy(node => node.IsAway), // Stable: the living in the order in which they are preferred.
        ];
        NodeId[] joining = [.. range.Owners.Where(owner => !owner.IsServing).Select(owner => owner.Node)];
        var state = serving.Length == 0 ? ShardState.Offline
            : set ?? (joining.Length > 0 ? ShardState.Rebalancing : ShardState.Active);
        return new Shard(
            range.Shard,
            serving.FirstOrDefault()?.Id ?? NodeId.None,
            serving.Length == 0 ? default : ShardNode.LineProtocolOf(serving[0].Endpoints),
            [.. serving.Skip(1).Select(node => node.Id)],
            state)
        {
            Generation = range.Generation,
            Joining = joining,
        };
    }
}

/// <summary>A node as the map knows it.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">What people call it: its <c>id</c> in a cluster file.</param>
/// <param name="Endpoints">Where it is reached.</param>
internal sealed record ShardNode(NodeId Id, string Name, NodeEndpoints Endpoints)
{
    /// <summary>Where it answers other nodes.</summary>
    public HostPort Rpc { get; } = new(Endpoints.Host, Endpoints.RpcPort);

    /// <summary>Its labels in a cluster file.</summary>
    internal IReadOnlyList<Setting> Tags { get; init; } = [];

    internal static HostPort LineProtocolOf(NodeEndpoints endpoints) => new(endpoints.Host, endpoints.LineProtocolPort);
}
