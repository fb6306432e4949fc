using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator;

/// <summary>The layout that a managed cluster must reach, stated independently of the controller.</summary>
internal static class PlacementOracle
{
    /// <summary>What is wrong with a topology whose members are all up; null if nothing is.</summary>
    public static string? Problem(Topology topology, int shards)
    {
        var owners = topology.Shards.Where(shard => topology.SlotCountOf(shard.Primary) > 0).ToList();
        var slots = owners.ConvertAll(shard => topology.SlotCountOf(shard.Primary));
        if (owners.Count != shards || slots.Sum() != HashSlot.Count || slots.Max() - slots.Min() > 1)
        {
            return $"slots are divided as [{string.Join(", ", slots)}], not evenly among {shards} shards";
        }

        var copies = Math.Min(3, topology.Machines.Count);
        if (owners.Find(shard => shard.IsElecting || shard.Mode != ReplicationMode.Quorum
            || shard.ReplicaSet.Count != copies || shard.ReplicaSet.Any(topology.IsStandby)) is { } weak)
        {
            return $"shard {Narrator.Short(weak.Id)} has {weak.ReplicaSet.Count} of {copies} copies, mode {weak.Mode}";
        }

        if (topology.PlacesByMachine() && MachineProblem(topology, owners) is { } uneven)
        {
            return uneven;
        }

        if (MustSurviveZones(topology) && owners.Exists(shard => ZonesOf(topology, shard) < copies))
        {
            return "a zone has two copies of a shard";
        }

        // A zone can give each shard one member; no layout does better than that. Where every machine must hold
        // three copies, it can give no more members than three.
        var holdsEqualCopies = topology.PlacesByMachine() && topology.FixedShards() is null && !MustSurviveZones(topology);
        var usable = topology.Nodes.Where(node => !holdsEqualCopies || node.Ordinal < 3);
        var possible = usable.GroupBy(Zone).Sum(zone => Math.Min(zone.Count(), shards));
        var spread = owners.Sum(shard => ZonesOf(topology, shard));
        return spread < Math.Min(possible, copies * shards) ? "copies could be spread over more zones" : null;
    }

    /// <summary>Zones come first, so with a fixed number of shards they may leave the machines uneven.</summary>
    private static string? MachineProblem(Topology topology, List<ShardRecord> owners)
    {
        var primaries = topology.Machines.Select(node => owners.Count(shard => IsOn(shard.Primary, node))).ToList();
        var copies = topology.Machines
            .Select(node => owners.Sum(shard => shard.ReplicaSet.Count(member => IsOn(member, node)))).ToList();
        var mustBeEven = topology.FixedShards() is null || topology.Machines.All(node => node.Zone.Length == 0);
        var areCopiesEven = copies.Max() - copies.Min() <= 1 || MustSurviveZones(topology);
        return owners.Exists(shard => shard.ReplicaSet.DistinctBy(topology.MachineOf).Count() < shard.ReplicaSet.Count)
                ? "a shard has two copies in one process"
            : topology.Nodes.Count(node => !node.IsPrimary) > copies.Sum() - owners.Count ? "a spare still replicates"
            : mustBeEven && (!areCopiesEven || primaries.Max() - primaries.Min() > 1)
                ? $"the machines have [{string.Join(", ", primaries)}] primaries, [{string.Join(", ", copies)}] copies"
            : null;

        bool IsOn(NodeId member, NodeRecord node) => topology.MachineOf(member) == node.Id;
    }

    /// <summary>This outranks equal numbers of copies.</summary>
    private static bool MustSurviveZones(Topology topology) =>
        topology.PlacesByMachine() && topology.SettingOf(KeyMembers.ZoneSurvivalKey) == "yes"
        && topology.Machines.Select(node => node.Zone).Where(zone => zone.Length > 0).Distinct().Count() >= 3;

    private static int ZonesOf(Topology topology, ShardRecord shard) =>
        shard.ReplicaSet.Select(id => Zone(topology.Find(id)!)).Distinct().Count();

    private static string Zone(NodeRecord node) => node.Zone.Length > 0 ? node.Zone : node.Endpoints.Host;
}
