using Trefoil.Sharding;
using static Trefoil.ControlPlane.Placement.PlacementLayout;
using static Trefoil.Sharding.PlacementSettings;

namespace Trefoil.ControlPlane.Placement;

/// <summary>The members that no shard needs, and the steps that take a member into a shard or out of it.</summary>
/// <remarks>
/// Moving an in-sync replica would leave its primary alone in the replica set. So a replica is first marked as a
/// standby, its primary drops it from the set when that is safe, and only then is it moved.
/// </remarks>
internal sealed class SparePool(PlacementLayout layout)
{
    private readonly Topology _topology = layout.Topology;

    public bool IsAnyMoving => _topology.Nodes.Any(IsMoving);

    /// <summary>Members that a shard may take, the best first.</summary>
    public IEnumerable<NodeRecord> For(ShardRecord shard, bool isUrgent = false)
    {
        var assigned = layout.Assigned(shard);
        return Free(shard, isUrgent).Where(node => layout.MayJoin(node, shard))
            .OrderBy(node => _topology.IsDraining(node.Id)).ThenBy(node => Overlap(node, assigned))
            .ThenBy(node => node.ShardId != shard.Id)
            .ThenBy(node => layout.IsByMachine ? layout.CopiesBeside(node) : 0)
            .ThenBy(node => node.IsPrimary ? layout.MembersOf(node.ShardId).Count() : 0)
            .ThenBy(node => node.MemberId);
    }

    /// <summary>Members that are free for a shard, even if it has a copy in their process.</summary>
    public IEnumerable<NodeRecord> Free(ShardRecord shard, bool isUrgent = false)
    {
        return _topology.Nodes.Where(node =>
            IsFree(node) && (isUrgent ? layout.IsUp(node.Id) : layout.IsUsable(node.Id) && layout.IsBelowShare(node)));

        bool IsFree(NodeRecord node)
        {
            if (layout.IsActive(node.ShardId) || (layout.IsTarget(node.ShardId) && !isUrgent))
            {
                return _topology.IsStandby(node.Id) && !IsMoving(node)
                    && (node.ShardId == shard.Id || IsReleased(node));
            }

            // Below feature level 3 no replica becomes an empty primary again, so keep enough to start every shard.
            return !node.IsPrimary || (layout.IsByMachine
                ? layout.MembersOf(node.ShardId).Count() == 1
                : isUrgent || _topology.Shards.Count > layout.WantedShards);
        }
    }

    /// <summary>Members of healthy shards. Primaries come last, because they must hand over first.</summary>
    public IEnumerable<NodeRecord> Donors(ShardRecord shard) => layout.Active
        .Where(other => other.Id != shard.Id && layout.IsComplete(other))
        .SelectMany(layout.Assigned).Where(node => layout.MayJoin(node, shard)).OrderBy(node => node.IsPrimary);

    public bool IsMoving(NodeRecord node) =>
        _topology.IsStandby(node.Id) && _topology.SettingOf(StandbyPrefix + node.Id) != node.ShardId.ToString();

    /// <summary>True if the node's shard has two in-sync copies without it.</summary>
    public bool IsReleased(NodeRecord node) =>
        _topology.ShardOf(node.Id) is { } shard && layout.HasPrimary(shard)
        && !shard.ReplicaSet.Contains(node.Id) && shard.ReplicaSet.Count(layout.IsUp) >= 2;

    public PlacementStep Enlist(NodeRecord node, ShardRecord shard)
    {
        if (node.ShardId == shard.Id)
        {
            return PlacementStep.Set($"return standby {layout.NameOf(node.Id)} to duty", StandbyPrefix + node.Id, "");
        }

        // The primary of an empty shard can only leave it last.
        var next = layout.MembersOf(node.ShardId).FirstOrDefault(other => other.PrimaryId == node.Id) ?? node;
        return new PlacementStep(
            $"make {layout.NameOf(next.Id)} a replica of {layout.NameOf(shard.Primary)}",
            new TopologyCommand.Replicate(default, next.Id, shard.Primary));
    }

    public PlacementStep StandBy(NodeRecord node, ShardRecord? destination = null) => PlacementStep.Set(
        $"make {layout.NameOf(node.Id)} a standby", StandbyPrefix + node.Id, $"{node.ShardId}{destination?.Id}") with
    {
        Slots = [.. _topology.RangesOf(node.Id)],
    };

    /// <summary>Turns replicas that no shard needs into empty primaries, which frees their memory too.</summary>
    public IEnumerable<PlacementStep> Detachments() =>
        from node in layout.IsByMachine || layout.LacksEmptyPrimary ? _topology.Nodes : []
        where !node.IsPrimary && (layout.IsByMachine || layout.IsUsable(node.Id))
        where !(layout.IsActive(node.ShardId) || layout.IsTarget(node.ShardId))
            || (_topology.IsStandby(node.Id) && !IsMoving(node) && layout.IsUsable(node.Id) && IsReleased(node))
        select new PlacementStep(
            $"empty the spare replica {layout.NameOf(node.Id)}", new TopologyCommand.Detach(default, node.Id));
}
