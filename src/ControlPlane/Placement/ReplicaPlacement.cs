using Trefoil.Sharding;
using static Trefoil.ControlPlane.Placement.PlacementLayout;
using static Trefoil.Sharding.PlacementSettings;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Decides which members replicate each shard.</summary>
internal sealed class ReplicaPlacement
{
    private readonly PlacementLayout _layout;
    private readonly Topology _topology;
    private readonly SparePool _spares;
    private readonly CopyExchange _exchange;

    public ReplicaPlacement(PlacementLayout layout)
    {
        (_layout, _topology, _spares) = (layout, layout.Topology, new(layout));
        _exchange = new(layout, _spares);
    }

    /// <summary>Steps that restore copies or retire surplus ones, the most urgent first.</summary>
    public IEnumerable<PlacementStep?> Repairs()
    {
        var shards = _layout.Active.Union(_layout.Targets).Where(_layout.HasPrimary)
            .OrderBy(shard => !_layout.IsActive(shard.Id)).ThenBy(shard => _layout.Assigned(shard).Count).ToList();
        var targets = shards.FindAll(shard => _layout.IsTarget(shard.Id));
        return _topology.Nodes.Where(_spares.IsMoving).Select(FinishMove)
            .Concat(shards.Select(Rescue))
            .Concat(targets.Select(shard => Replenish(shard) ?? Retire(shard)))
            .Concat(_spares.Detachments())
            .Concat(_layout.IsByMachine ? targets.Select(_exchange.FreeAMemberFor) : []);
    }

    /// <summary>Steps that spread copies over zones and machines. None is taken while any shard is degraded.</summary>
    public IEnumerable<PlacementStep?> Improvements() =>
        !_layout.Targets.TrueForAll(_layout.IsComplete) || _spares.IsAnyMoving ? []
        : _layout.IsByMachine ? _exchange.Improvements()
        : _layout.Targets.Select(SpreadWithSpare).Concat(_layout.Targets.Select(SpreadByExchange));

    private PlacementStep? FinishMove(NodeRecord node)
    {
        var from = _topology.ShardOf(node.Id)!;
        var mark = _topology.SettingOf(StandbyPrefix + node.Id);
        var to = _layout.Active.Union(_layout.Targets).FirstOrDefault(shard => mark == $"{from.Id}{shard.Id}");
        return to is null || !_layout.IsUsable(node.Id) || !_layout.MayJoin(node, to)
            || _layout.Assigned(from).Count(_layout.IsInSync) < 2
            ? _spares.Enlist(node, from)
            : _spares.IsReleased(node) ? _spares.Enlist(node, to) : null;
    }

    /// <summary>A shard with one live node takes no writes: any node will do, and the delay does not apply.</summary>
    private PlacementStep? Rescue(ShardRecord shard)
    {
        if (_layout.MembersOf(shard.Id).Count(node => _layout.IsUp(node.Id)) >= _topology.MinCopies(shard))
        {
            return null;
        }

        if (_spares.For(shard, isUrgent: true).FirstOrDefault() is { } spare)
        {
            return _spares.Enlist(spare, shard);
        }

        return !_spares.IsAnyMoving && _spares.Donors(shard).FirstOrDefault() is { } donor
            ? _spares.StandBy(donor, shard)
            : null;
    }

    private PlacementStep? Replenish(ShardRecord shard) =>
        _layout.Assigned(shard).Count < Copies && _spares.For(shard).FirstOrDefault() is { } spare
            ? _spares.Enlist(spare, shard)
            : null;

    /// <summary>Retires a surplus or draining member, once the members that stay are in sync.</summary>
    private PlacementStep? Retire(ShardRecord shard)
    {
        var assigned = _layout.Assigned(shard);
        var leaving = assigned.Count <= Copies
            ? _layout.MembersOf(shard.Id)
                .FirstOrDefault(node => _topology.IsDraining(node.Id) && !_topology.IsStandby(node.Id))
            : _layout.IsByMachine ? _exchange.Surplus(assigned)
            : assigned.Where(node => !node.IsPrimary)
                .OrderBy(node => _layout.IsUp(node.Id)).ThenByDescending(node => Overlap(node, assigned))
                .ThenBy(_layout.IsInSync).ThenByDescending(node => node.MemberId).First();
        if (leaving is null)
        {
            return null;
        }

        // By machine, a draining member's successor is free only once another shard has been emptied.
        var expected = _layout.IsByMachine
            ? _topology.Machines.Count(node => !_topology.IsDraining(node.Id) && !_layout.IsLost(node.Id))
            : assigned.Count;
        var inSync = assigned.Count(node => node != leaving && _layout.IsInSync(node));
        return inSync >= Math.Clamp(expected, 1, Copies) ? _spares.StandBy(leaving) : null;
    }

    private PlacementStep? SpreadWithSpare(ShardRecord shard) =>
        Crowded(shard) is not null
        && _spares.For(shard).FirstOrDefault(spare => Overlap(spare, _layout.Assigned(shard)) == 0) is { } found
            ? _spares.Enlist(found, shard)
            : null;

    /// <summary>Takes a node from another shard, if that one loses no zone once it has ours or a spare instead.</summary>
    private PlacementStep? SpreadByExchange(ShardRecord shard)
    {
        if (Crowded(shard) is not { } ours)
        {
            return null;
        }

        var donor = _spares.Donors(shard).FirstOrDefault(node =>
            Overlap(node, _layout.Assigned(shard)) == 0 && _layout.Assigned(_topology.ShardOf(node.Id)!) is var theirs
            && (Overlap(node, theirs) > 0
                || _spares.For(shard).Append(ours).Any(other => Overlap(other, theirs) == 0)));
        return donor is null ? null : _spares.StandBy(donor, shard);
    }

    /// <summary>A member that shares its zone with another member.</summary>
    private NodeRecord? Crowded(ShardRecord shard) =>
        _layout.Assigned(shard).Find(node => Overlap(node, _layout.Assigned(shard)) > 0);
}
