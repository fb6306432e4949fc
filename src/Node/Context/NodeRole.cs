using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Sharding;

namespace Trefoil.Node.Context;

/// <summary>The cluster's role and its unfinished restore, as this node knows them. Any thread.</summary>
internal sealed class NodeRole
{
    private readonly IClusterSource _cluster;
    private readonly Topology _stored;
    private volatile Known _known;

    /// <param name="cluster">The cluster.</param>
    /// <param name="stored">The newest topology on disk, which may be ahead of the cluster's at start.</param>
    public NodeRole(IClusterSource cluster, Topology stored)
    {
        (_cluster, _stored, _known) = (cluster, stored, new(stored, stored));
        Claims = GateOf(known => known.ClaimRestore);
        Points = GateOf(known => known.PointRestore);
        StoredPoints = GateOf(_ => null);
    }

    public ClusterRole Current => Now.Role;

    /// <summary>For clients of claims. Keys follow the topology of their primary, which an election has made
    /// new.</summary>
    public RoleGate Claims { get; }

    /// <summary>For clients of points.</summary>
    public RoleGate Points { get; }

    /// <summary>For the store of points, which a restore writes as clients do. Only the role closes it.</summary>
    public RoleGate StoredPoints { get; }

    public bool HasWrites => Claims.HasWrites || StoredPoints.HasWrites;

    /// <summary>Whether a model that is being restored has a write in progress.</summary>
    public bool HasWritesToRestored => Now is var known
        && ((known.ClaimRestore is not null && Claims.HasWrites)
            || (known.PointRestore is not null && (Points.HasWrites || StoredPoints.HasWrites)));

    private Known Now
    {
        get
        {
            var (topology, known) = (_cluster.Topology, _known);
            if (!ReferenceEquals(known.Seen, topology))
            {
                var isBehind = topology.Version < _stored.Version
                    && (topology.ClusterId == _stored.ClusterId || topology.ClusterId.IsNone);
                _known = known = new(topology, isBehind ? _stored : topology);
            }

            return known;
        }
    }

    /// <summary>The time by which points expire. A standby's source may have lengthened a policy since.</summary>
    public long RetentionMs(long nowMs) =>
        Current is { Follows: true } role ? Math.Min(nowMs, role.Applied.PointsMs) : nowMs;

    private RoleGate GateOf(Func<Known, string?> restore) => new(
        writeRefusal: () => Current.WriteRefusal ?? restore(Now),
        readRefusal: () => Current.ReadRefusal ?? restore(Now));

    private sealed class Known(Topology seen, Topology newest)
    {
        public Topology Seen => seen;

        public ClusterRole Role { get; } = ClusterRole.Of(newest);

        public string? ClaimRestore { get; } = UnfinishedRestore.RefusalOf(newest, UnfinishedRestore.Claims);

        public string? PointRestore { get; } = UnfinishedRestore.RefusalOf(newest, UnfinishedRestore.Points);
    }
}
