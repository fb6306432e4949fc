using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Spreads the primaries evenly over the machines, one hand-over at a time. No data moves.</summary>
/// <remarks>
/// A machine with too few primaries may share no shard with one that has too many. So the search follows a chain of
/// shards between the two. Each hand-over at the near end shortens that chain.
/// </remarks>
internal static class PrimaryPlacement
{
    /// <summary>Sets, changes or clears the mark that asks a primary to hand over; null if it is right.</summary>
    public static PlacementStep? Next(PlacementLayout layout, bool mayHandOver)
    {
        var topology = layout.Topology;
        var successor = layout.IsByMachine && mayHandOver ? Successor(layout) : null;
        var shard = successor is null ? null : topology.ShardOf(successor.Id);
        var mark = shard is null ? null : KeyMembers.SuccessorMark(shard, successor!.Id);
        return mark == topology.SettingOf(KeyMembers.SuccessorKey) ? null : PlacementStep.Set(
            shard is null ? "clear the mark of a hand-over"
                : $"let {layout.NameOf(successor!.Id)} take over from {layout.NameOf(shard.Primary)}",
            KeyMembers.SuccessorKey, mark ?? "") with
        {
            Slots = shard is null ? [] : [.. topology.RangesOf(shard.Primary)],
        };
    }

    /// <summary>An election restarts a migration, so nothing is handed over until the slots have moved.</summary>
    private static NodeRecord? Successor(PlacementLayout layout)
    {
        var topology = layout.Topology;
        if (layout.Active.Exists(shard => shard.IsElecting && !shard.Candidate.IsNone)
            || topology.Migrations.Any(move => move.State == MigrationState.Running))
        {
            return null;
        }

        var primaries = layout.Targets.ToLookup(shard => topology.MachineOf(shard.Primary));
        var replicas = (
            from shard in layout.Targets
            where layout.IsActive(shard.Id) && layout.HasPrimary(shard)
            from node in layout.Assigned(shard)
            where !node.IsPrimary && layout.IsInSync(node)
                && PrimaryPreference.RankOf(topology, node.Id) == PrimaryPreference.RankOf(topology, shard.Primary)
            select node).ToLookup(node => node.MachineId);
        var machines = topology.Machines.Select(machine => machine.Id).ToList();
        return machines.Select(Load).Distinct().Order()
            .Select(load => Search(machines.Where(machine => Load(machine) == load), load + 2))
            .FirstOrDefault(found => found is not null);

        int Load(NodeId machine) => primaries[machine].Count();

        // Breadth first, from the light machines to one with at least that load. Returns the first hop's replica.
        NodeRecord? Search(IEnumerable<NodeId> light, int heavy)
        {
            var seen = light.ToHashSet(); // looked up, never walked
            var queue = new Queue<(NodeRecord Replica, NodeRecord First)>(
                light.SelectMany(machine => replicas[machine]).Select(replica => (replica, replica)));
            while (queue.TryDequeue(out var hop))
            {
                var machine = topology.MachineOf(hop.Replica.PrimaryId);
                if (Load(machine) >= heavy)
                {
                    return hop.First;
                }

                foreach (var replica in seen.Add(machine) ? replicas[machine] : [])
                {
                    queue.Enqueue((replica, hop.First));
                }
            }

            return null;
        }
    }
}
