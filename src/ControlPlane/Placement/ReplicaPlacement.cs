using Trefoil.Sharding;
using static Trefoil.ControlPlane.Placement.PlacementLayout;
using static Trefoil.Sharding.PlacementSettings;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Decides which nodes replicate each shard.</summary>
/// <remarks>
/// Moving an in-sync replica would leave its primary alone in the replica set. So a replica is first marked as a
/// standby, its primary drops it from the set when that is safe, and only then is it moved.
/// </remarks>
internal sealed class ReplicaPlacement(PlacementLayout layout)
{
    private readonly Topology _topology = layout.Topology;

    /// <summary>Steps that restore copies or retire surplus ones, the most urgent first.</summary>
    public IEnumerable<PlacementStep?> Repairs()
    {
        var shards = layout.Active.Union(layout.Targets).Where(layout.HasPrimary)
            .OrderBy(shard => !layout.Active.Contains(shard)).ThenBy(shard => layout.Assigned(shard).Count).ToList();
        return _topology.Nodes.Where(IsMoving).Select(FinishMove)
            .Concat(shards.Select(Rescue))
            .Concat(shards.Where(layout.Targets.Contains).Select(shard => Replenish(shard) ?? Retire(shard)));
    }

    /// <summary>Steps that spread a shard over more zones. None is taken while any shard is degraded.</summary>
    public IEnumerable<PlacementStep?> Improvements() =>
        layout.Targets.TrueForAll(layout.IsComplete) && !_topology.Nodes.Any(IsMoving)
            ? layout.Targets.Select(SpreadWithSpare).Concat(layout.Targets.Select(SpreadByExchange))
            : [];

    private PlacementStep? FinishMove(NodeRecord node)
    {
        var from = _topology.ShardOf(node.Id)!;
        var mark = _topology.SettingOf(StandbyPrefix + node.Id);
        var to = layout.Active.Union(layout.Targets).FirstOrDefault(shard => mark == $"{from.Id}{shard.Id}");
        return to is null || !layout.IsUsable(node.Id) || layout.Assigned(from).Count(layout.IsInSync) < 2
            ? Enlist(node, from)
            : IsReleased(node) ? Enlist(node, to) : null;
    }

    /// <summary>A shard with one live node takes no writes: any node will do, and the delay does not apply.</summary>
    private PlacementStep? Rescue(ShardRecord shard)
    {
        if (_topology.MembersOf(shard).Count(node => layout.IsUp(node.Id)) >= _topology.MinCopies(shard))
        {
            return null;
        }

        if (Spares(shard, isUrgent: true).FirstOrDefault() is { } spare)
        {
            return Enlist(spare, shard);
        }

        return !_topology.Nodes.Any(IsMoving) && Donors(shard).FirstOrDefault() is { } donor
            ? StandBy(donor, shard)
            : null;
    }

    private PlacementStep? Replenish(ShardRecord shard) =>
        layout.Assigned(shard).Count < Copies && Spares(shard).FirstOrDefault() is { } spare
            ? Enlist(spare, shard)
            : null;

    /// <summary>Retires a surplus or draining member, once the members that stay are in sync.</summary>
    private PlacementStep? Retire(ShardRecord shard)
    {
        var assigned = layout.Assigned(shard);
        var leaving = assigned.Count > Copies
            ? assigned.Where(node => !node.IsPrimary)
                .OrderBy(node => layout.IsUp(node.Id)).ThenByDescending(node => Overlap(node, assigned))
                .ThenBy(layout.IsInSync).ThenByDescending(node => node.MemberId).First()
            : _topology.MembersOf(shard)
                .FirstOrDefault(node => _topology.IsDraining(node.Id) && !_topology.IsStandby(node.Id));
        var inSync = assigned.Count(node => node != leaving && layout.IsInSync(node));
        return leaving is not null && inSync >= Math.Clamp(assigned.Count, 1, Copies) ? StandBy(leaving) : null;
    }

    private PlacementStep? SpreadWithSpare(ShardRecord shard) =>
        Crowded(shard) is not null
        && Spares(shard).FirstOrDefault(spare => Overlap(spare, layout.Assigned(shard)) == 0) is { } found
            ? Enlist(found, shard)
            : null;

    /// <summary>Takes a node from another shard, if that one loses no zone once it has ours or a spare instead.</summary>
    private PlacementStep? SpreadByExchange(ShardRecord shard)
    {
        if (Crowded(shard) is not { } ours)
        {
            return null;
        }

        var donor = Donors(shard).FirstOrDefault(node =>
            Overlap(node, layout.Assigned(shard)) == 0 && layout.Assigned(_topology.ShardOf(node.Id)!) is var theirs
            && (Overlap(node, theirs) > 0 || Spares(shard).Append(ours).Any(other => Overlap(other, theirs) == 0)));
        return donor is null ? null : StandBy(donor, shard);
    }

    /// <summary>A member that shares its zone with another member.</summary>
    private NodeRecord? Crowded(ShardRecord shard) =>
        layout.Assigned(shard).Find(node => Overlap(node, layout.Assigned(shard)) > 0);

    /// <summary>Members of healthy shards. Primaries come last, because they must hand over first.</summary>
    private IEnumerable<NodeRecord> Donors(ShardRecord shard) => layout.Active
        .Where(other => other.Id != shard.Id && layout.IsComplete(other))
        .SelectMany(layout.Assigned).OrderBy(node => node.IsPrimary);

    /// <summary>Nodes that a shard may take, the best first.</summary>
    private IEnumerable<NodeRecord> Spares(ShardRecord shard, bool isUrgent = false)
    {
        var assigned = layout.Assigned(shard);
        return _topology.Nodes
            .Where(node => (isUrgent ? layout.IsUp(node.Id) : layout.IsUsable(node.Id)) && IsFree(node))
            .OrderBy(node => _topology.IsDraining(node.Id)).ThenBy(node => Overlap(node, assigned))
            .ThenBy(node => node.ShardId != shard.Id)
            .ThenBy(node => node.IsPrimary ? _topology.MembersOf(_topology.ShardOf(node.Id)!).Count() : 0)
            .ThenBy(node => node.MemberId);

        bool IsFree(NodeRecord node)
        {
            var own = _topology.ShardOf(node.Id)!;
            if (layout.Active.Contains(own) || (layout.Targets.Contains(own) && !isUrgent))
            {
                return _topology.IsStandby(node.Id) && !IsMoving(node) && (own.Id == shard.Id || IsReleased(node));
            }

            // No topology command turns a replica back into an empty primary, so keep enough to start every shard.
            return !node.IsPrimary || isUrgent || _topology.Shards.Count > layout.WantedShards;
        }
    }

    private bool IsMoving(NodeRecord node) =>
        _topology.IsStandby(node.Id) && _topology.SettingOf(StandbyPrefix + node.Id) != node.ShardId.ToString();

    /// <summary>True if the node's shard has two in-sync copies without it.</summary>
    private bool IsReleased(NodeRecord node) =>
        _topology.ShardOf(node.Id) is { } shard && layout.HasPrimary(shard)
        && !shard.ReplicaSet.Contains(node.Id) && shard.ReplicaSet.Count(layout.IsUp) >= 2;

    private PlacementStep Enlist(NodeRecord node, ShardRecord shard)
    {
        if (node.ShardId == shard.Id)
        {
            return PlacementStep.Set($"return standby {layout.NameOf(node.Id)} to duty", StandbyPrefix + node.Id, "");
        }

        // The primary of an empty shard can only leave it last.
        var next = _topology.Nodes.FirstOrDefault(other => other.PrimaryId == node.Id) ?? node;
        return new PlacementStep(
            $"make {layout.NameOf(next.Id)} a replica of {layout.NameOf(shard.Primary)}",
            new TopologyCommand.Replicate(default, next.Id, shard.Primary));
    }

    private PlacementStep StandBy(NodeRecord node, ShardRecord? destination = null) => PlacementStep.Set(
        $"make {layout.NameOf(node.Id)} a standby", StandbyPrefix + node.Id, $"{node.ShardId}{destination?.Id}");
}
