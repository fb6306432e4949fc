using Trefoil.Sharding;
using static Trefoil.ControlPlane.Placement.PlacementLayout;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Moves copies between machines that host several key members.</summary>
/// <remarks>
/// An exchange begins by giving a shard a fourth member. Once that is in sync, <see cref="Surplus"/> picks the one
/// that leaves, by the same measure that began the exchange. So no plan has to outlive a leader.
/// </remarks>
internal sealed class CopyExchange(PlacementLayout layout, SparePool spares)
{
    private readonly Topology _topology = layout.Topology;

    private List<ShardRecord> Lacking =>
        field ??= layout.Targets.FindAll(shard => layout.Assigned(shard).Count < layout.Copies);

    /// <summary>The member that a shard with too many should give up.</summary>
    public NodeRecord Surplus(List<NodeRecord> assigned) => assigned
        .OrderBy(node => layout.IsUp(node.Id))
        .ThenByDescending(layout.IsAboveShare)
        .ThenBy(node => Lacking.Min(shard => (int?)Cost(node, assigned, shard)) ?? -Overlap(node, assigned))
        .ThenByDescending(layout.CopiesBeside).ThenBy(node => node.IsPrimary).ThenBy(layout.IsInSync)
        .ThenByDescending(node => node.MemberId).First();

    /// <summary>
    /// For a shard that lacks a copy while all spares are on its own machines, as when one machine has joined. A spare
    /// replaces a member of another shard, and that member is then free. One exchange runs at a time.
    /// </summary>
    public PlacementStep? FreeAMemberFor(ShardRecord shard)
    {
        if (layout.Assigned(shard).Count >= layout.Copies
            || layout.Targets.Exists(other => layout.Assigned(other).Count > layout.Copies)
            || _topology.Nodes.Any(node => _topology.IsStandby(node.Id) && layout.IsUsable(node.Id)))
        {
            return null;
        }

        var exchanges =
            from spare in spares.Free(shard).DistinctBy(node => node.MachineId)
            from other in layout.Targets
            where layout.IsComplete(other) && layout.MayJoin(spare, other)
            let assigned = (List<NodeRecord>)[.. layout.Assigned(other), spare]
            from freed in layout.Assigned(other)
            where layout.MayJoin(freed, shard)
            orderby Overlap(spare, assigned) + Cost(freed, assigned, shard), _topology.SlotCountOf(other.Primary),
                freed.IsPrimary
            select (spare, other);
        return exchanges.Select(best => spares.Enlist(best.spare, best.other)).FirstOrDefault();
    }

    /// <summary>
    /// Each step relieves a machine above its share, or else lowers the number of copies that share a zone, or else
    /// evens out the machines.
    /// </summary>
    public IEnumerable<PlacementStep?> Improvements()
    {
        var free = spares.Free(layout.Targets[0]).DistinctBy(node => node.MachineId).ToList();
        var hasZones = _topology.Machines.DistinctBy(DomainOf).Skip(1).Any();
        return layout.Targets.Select(shard => TakeSpare(shard, free))
            .Concat(hasZones && layout.Copies == PlacementSettings.Copies
                ? layout.Targets.Select(shard => Swap(shard, free))
                : []);
    }

    /// <summary>How many more copies share a zone once the member has moved from its group to the shard.</summary>
    private int Cost(NodeRecord node, List<NodeRecord> group, ShardRecord to) =>
        layout.MayJoin(node, to) ? Overlap(node, layout.Assigned(to)) - Overlap(node, group) : int.MaxValue;

    private PlacementStep? TakeSpare(ShardRecord shard, List<NodeRecord> free) => (
        from spare in free
        where layout.MayJoin(spare, shard)
        let assigned = (List<NodeRecord>)[.. layout.Assigned(shard), spare]
        let burden = (Overlap(spare, assigned), layout.CopiesBeside(spare) + 1)
        where layout.Assigned(shard).Exists(node =>
            layout.IsAboveShare(node) || (Overlap(node, assigned), layout.CopiesBeside(node)).CompareTo(burden) > 0)
        orderby burden
        select spares.Enlist(spare, shard)).FirstOrDefault();

    /// <summary>Takes another shard's member. That shard has two copies until it gets ours, or a spare.</summary>
    private PlacementStep? Swap(ShardRecord shard, List<NodeRecord> free)
    {
        var assigned = layout.Assigned(shard);
        return (
            from ours in assigned
            where Overlap(ours, assigned) > 0
            from donor in spares.Donors(shard)
            let other = _topology.ShardOf(donor.Id)!
            let theirs = layout.Assigned(other)
            from successor in free.Prepend(ours)
            where layout.IsTarget(other.Id) && layout.MayJoin(successor, other)
            where Overlap(donor, assigned.Except([ours])) + Overlap(successor, theirs.Except([donor]))
                < Overlap(ours, assigned) + Overlap(donor, theirs)
            select spares.StandBy(donor, shard)).FirstOrDefault();
    }
}
