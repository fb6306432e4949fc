using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>What a <see cref="SchemaRound"/> needs to know of the cluster.</summary>
/// <param name="Map">The nodes with time series, which are called the members here, and their shards.</param>
/// <param name="Topology">The newest one that this node has.</param>
/// <param name="IsStatic">The cluster comes from a file, and has no Raft.</param>
internal sealed record SchemaView(ShardRouter Map, Topology Topology, bool IsStatic)
{
    /// <summary>Stands for the store's position until it has stored one. Null if the store is new to the cluster.</summary>
    public SchemaPosition? Assumed { get; init; }

    public ClusterId Cluster => IsStatic ? default : Topology.ClusterId;

    public SchemaLog Log => Topology.Schema;

    public IEnumerable<ShardNode> Peers => Map.Nodes.Where(node => node.Id != Map.Self);

    /// <summary>Whether Raft orders the changes. Otherwise every node makes its own, and they merge.</summary>
    public bool IsOrdered => !IsStatic && HasLevel && Topology.OrdersSchema();

    /// <summary>Whether a change of the default policy that a member has missed is fenced before it is answered.</summary>
    public bool FencesOldDefaults => IsOrdered && FeatureLevel.Of(Topology) >= FeatureLevel.DefaultFences;

    /// <summary>Whether this node's store keeps a position in this cluster.</summary>
    public bool IsActive => IsStatic || (HasLevel && IsMember);

    private bool HasLevel => FeatureLevel.Of(Topology) >= FeatureLevel.Oldest;

    private bool IsMember => !Topology.IsRemoved() && Map.Ownership.Cluster == Cluster
        && Topology.Find(Map.Self) is { } self && Topology.HasPointsOn(self);

    public bool IsMajority(IReadOnlySet<NodeId> nodes) =>
        2 * Map.Nodes.Count(node => nodes.Contains(node.Id)) > Map.Nodes.Count;

    /// <summary>Whether every quorum of every shard includes one of these nodes, where writes need two copies.</summary>
    public bool MeetsAllQuorums(IReadOnlySet<NodeId> nodes) =>
        !Map.NeedsSecondNode || Map.Shards.All(shard => 2 * shard.Owners.Count(nodes.Contains) >= shard.Owners.Count);
}
