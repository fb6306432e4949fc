using Trefoil.KeyValue.Cluster;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Security;

/// <summary>The store of users on a node with Raft. It exists before the data directory is open.</summary>
/// <remarks>It has no users and refuses changes until it is told to <see cref="Follow"/> a cluster.</remarks>
internal sealed class ClusterUsers : IUserStore
{
    private volatile Followed? _followed;

    public bool IsShared => true;

    public bool HasUsers => _followed?.HasJoined() == true;

    /// <summary>Call it each time that the node opens its data directory, which it does again after a repair.</summary>
    /// <param name="access">The node's users.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="stored">The newest topology on disk, which may be ahead of the cluster's at start.</param>
    /// <param name="hasJoined">Whether the topology is that of the cluster which the node will serve.</param>
    public void Follow(AccessControl access, IClusterSource cluster, Topology stored, Func<bool> hasJoined) =>
        _followed = new(TopologyUsers.Attach(access, cluster, stored), hasJoined);

    public Task<string?> WriteAsync(string name, UserEdit edit, CancellationToken cancellation) =>
        _followed?.Users.WriteAsync(name, edit, cancellation) ?? Task.FromResult<string?>(TopologyUsers.NotJoined);

    private sealed record Followed(TopologyUsers Users, Func<bool> HasJoined);
}
