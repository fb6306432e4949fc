using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Settings;

/// <summary>A cluster and its role at one moment.</summary>
internal sealed record RoleView(Topology Topology)
{
    public ClusterId Id => Topology.ClusterId;

    public ClusterRole Role { get; } = ClusterRole.Of(Topology);
}
