using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Sharding;

namespace Trefoil.Node.Context;

/// <summary>The cluster's role as this node knows it. Any thread.</summary>
internal sealed class NodeRole
{
    private readonly IClusterSource _cluster;
    private readonly Topology _stored;
    private volatile Known _known;

    /// <param name="cluster">The cluster.</param>
    /// <param name="stored">The newest topology on disk, which may be ahead of the cluster's at start.</param>
    public NodeRole(IClusterSource cluster, Topology stored)
    {
        (_cluster, _stored, _known) = (cluster, stored, new(stored, ClusterRole.Of(stored)));
        Gate = new() { WriteRefusal = () => Current.WriteRefusal, ReadRefusal = () => Current.ReadRefusal };
    }

    public ClusterRole Current
    {
        get
        {
            var (topology, known) = (_cluster.Topology, _known);
            if (!ReferenceEquals(known.Topology, topology))
            {
                var isBehind = topology.Version < _stored.Version
                    && (topology.ClusterId == _stored.ClusterId || topology.ClusterId.IsNone);
                _known = known = new(topology, ClusterRole.Of(isBehind ? _stored : topology));
            }

            return known.Role;
        }
    }

    /// <summary>For claims and points. Keys follow the topology of their primary, which an election has made
    /// new.</summary>
    public RoleGate Gate { get; }

    /// <summary>The time by which points expire. A standby's source may have lengthened a policy since.</summary>
    public long RetentionMs(long nowMs) =>
        Current is { Follows: true } role ? Math.Min(nowMs, role.Applied.PointsMs) : nowMs;

    private sealed record Known(Topology Topology, ClusterRole Role);
}
