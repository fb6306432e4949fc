using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Gives every slot an owner and balances the slots over the target shards.</summary>
internal static class SlotPlacement
{
    /// <summary>Slots per migration. A failover restarts a migration, so this bounds the work that is lost.</summary>
    private const int Batch = 1024;

    public static PlacementStep? Assign(PlacementLayout layout) =>
        HashSlot.Count - layout.Topology.AssignedSlots is > 0 and var count
        && layout.Targets.Find(layout.HasPrimary) is { } shard
        && (!layout.Topology.IsUnopened() || shard.ReplicaSet.Count >= Math.Max(2, layout.Assigned(shard).Count))
            ? new PlacementStep(
                $"assign {count} unowned slots to {layout.NameOf(shard.Primary)}",
                new TopologyCommand.AssignSlots(default, shard.Primary, [.. layout.Topology.UnassignedRanges]))
            : null;

    /// <summary>Migrations that could begin now. A shard takes part in one at a time.</summary>
    public static IEnumerable<PlacementStep> Moves(PlacementLayout layout, long nowMs)
    {
        var topology = layout.Topology;
        var largestFirst = layout.Targets.OrderByDescending(shard => topology.SlotCountOf(shard.Primary)).ToList();
        var shares = Shares.Proportional(
            HashSlot.Count, largestFirst.ConvertAll(_ => 1.0), largestFirst.ConvertAll(_ => 0));
        var shareOf = largestFirst.Select(shard => shard.Id).Zip(shares).ToDictionary(); // looked up, never walked
        var targets = layout.Targets.FindAll(shard => Surplus(shard) < 0 && IsIdle(shard) && IsReady(shard));
        return
            from source in layout.Active.Where(shard => Surplus(shard) > 0 && IsIdle(shard))
            from target in targets
            let count = Math.Min(Batch, Math.Min(Surplus(source), -Surplus(target)))
            let part = new MigrationPart(
                target.Primary, SlotRanges.TakeFirst([.. topology.RangesOf(source.Primary)], count).Taken)
            select new PlacementStep(
                $"move {count} slots from {layout.NameOf(source.Primary)} to {layout.NameOf(target.Primary)}",
                new TopologyCommand.BeginMigrations(default, source.Primary, [part], nowMs))
            {
                Slots = part.Ranges,
            };

        int Surplus(ShardRecord shard) => topology.SlotCountOf(shard.Primary) - shareOf.GetValueOrDefault(shard.Id);

        bool IsIdle(ShardRecord shard) => layout.HasPrimary(shard) && !topology.Migrations.Any(move =>
            move.Cleaner == shard.Id
            || (move.State == MigrationState.Running && (move.Source == shard.Id || move.Target == shard.Id)));

        bool IsReady(ShardRecord shard) => layout.IsActive(shard.Id)
            ? shard.ReplicaSet.Count(layout.IsUp) >= topology.MinCopies(shard)
            : layout.IsComplete(shard);
    }
}
