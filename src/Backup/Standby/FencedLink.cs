using Trefoil.Backup.Models;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>Names a standby's generation in every call that writes, so that none is taken after its role has
/// changed.</summary>
internal sealed class FencedLink(IClusterLink link, ClusterRole role, TimeProvider time) : IClusterLink
{
    /// <summary>While it follows, a node that hangs must not hold up the standby for longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(12);

    public Task<Topology> TopologyAsync(CancellationToken cancellation) => link.TopologyAsync(cancellation);

    public Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation) =>
        link.RetryAsync(step, cancellation);

    public Task<byte[]> CallAsync(NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        path = path.StartsWith("/v1/restore/", StringComparison.Ordinal) ? $"{path}?generation={role.Generation}" : path;
        return role.Kind == RoleKind.Copying
            ? link.CallAsync(node, path, body, cancellation)
            : link.CallWithinAsync(node, path, body, Patience, time, cancellation);
    }
}
