using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The leader's evidence that a primary is gone, before its lease runs out (correctness.md, 3).</summary>
/// <remarks>It is never a proof. Safety comes from the fence and the promises.</remarks>
internal sealed class MissedPrimaries(LocalMember local, MemberDirectory members)
{
    private readonly SortedDictionary<NodeId, (ulong Epoch, TimeSpan At)> _reports = [];

    public bool Any => _reports.Count > 0;

    public void Take(NodeId replica, ulong epoch) => _reports[replica] = (epoch, local.Now);

    /// <summary>True if the leader misses the primary, and so does a majority of the replica set or its only replica.
    /// One slow node or one broken link is not enough.</summary>
    public bool IsGone(ShardRecord shard)
    {
        var size = shard.ReplicaSet.Count;
        var reports = shard.ReplicaSet.Count(member => member != shard.Primary
            && _reports.TryGetValue(member, out var report) && report.Epoch == shard.Epoch
            && local.Now - report.At <= FailoverTimes.Report);
        return reports > 0 && reports >= Math.Min(size - 1, (size / 2) + 1) && members.IsMissed(shard.Primary);
    }

    public void DropOld()
    {
        foreach (var (replica, _) in _reports.Where(each => local.Now - each.Value.At > FailoverTimes.Report).ToList())
        {
            _reports.Remove(replica);
        }
    }
}
