using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Rpc;

namespace Trefoil.Node.Cluster;

/// <summary>How anti-entropy repair reacts to the failure detector.</summary>
/// <remarks>
/// A write that a failed node acknowledged may have reached only one of the survivors, so they repair at once.
/// </remarks>
internal static class PeerFailures
{
    public static bool IsUp(this IClusterSource cluster, NodeId node) =>
        cluster.HealthOf(node).State is not (NodeLiveness.Suspect or NodeLiveness.Dead);

    /// <summary>
    /// Abandons a call once its peer is declared dead, and returns null. A machine without power refuses nothing,
    /// and waiting for the timeout would hold up repair with the live peers.
    /// </summary>
    public static Task<T?> UnlessDeadAsync<T>(
        this IClusterSource cluster, HostPort rpc, Task<T> call, TimeProvider time)
        where T : class => Polling.UnlessDeadAsync(call, () => cluster.IsDead(rpc), time);

    private static bool IsDead(this IClusterSource cluster, HostPort rpc) =>
        cluster.Topology.Machines.Where(node => new HostPort(node.Endpoints.Host, node.Endpoints.RpcPort) == rpc)
            .MaxBy(node => node.MemberId) is { } peer && cluster.HealthOf(peer.Id).State == NodeLiveness.Dead;
}
