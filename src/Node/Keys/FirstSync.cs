using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.Node.Keys;

/// <summary>Whether this process has caught up with its shard. The replica driver writes; any thread reads.</summary>
/// <remarks>An orchestrator stops the next node once this one is ready, which must leave enough copies for writes.
/// Falling behind later does not make a node unready: it still relays keys and serves the other data models.</remarks>
internal sealed class FirstSync
{
    private NodeId? _shard;
    private bool _isInSet;
    private volatile bool _isDone;

    public bool IsDone => _isDone;

    public void See(ShardView? shard, NodeId node)
    {
        _isDone &= shard?.Id == _shard;
        (_shard, _isInSet) = (shard?.Id, shard?.ReplicaSet.Contains(node) == true);
    }

    public void See(ReplicaStatus status)
    {
        if (!_isDone && _isInSet)
        {
            _isDone = status.Serving
                || (status is { LinkUp: true, Syncing: false, Consistent: true } && status.LastLsn >= status.AckedLsn);
        }
    }
}
