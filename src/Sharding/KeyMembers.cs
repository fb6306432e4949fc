using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The members that one process hosts, so that a machine can hold copies of several shards.</summary>
/// <remarks>
/// A node is its own first key member. The others are members of the topology too, each in one shard, with an id and
/// a RESP port. Health, zone, drain mark and all other ports are their node's.
/// </remarks>
internal static class KeyMembers
{
    /// <summary>The cluster setting with the number of shards, or <see cref="Auto"/> for one per machine.</summary>
    public const string ShardsKey = "shards";

    public const string Auto = "auto";

    /// <summary>The node's own included.</summary>
    public const int MaxPerMachine = 16;

    public const int MaxShards = 4096;

    public const string ShardsForm = "auto, or a number from 1 to 4096";

    /// <summary>Followed by the id of a detached replica that has not deleted its keys yet.</summary>
    public const string EmptyingPrefix = "emptying:";

    /// <summary>The setting that asks a primary to hand over: the successor's id, then the primary's epoch.</summary>
    public const string SuccessorKey = "next_primary";

    /// <summary>The cluster setting that puts each copy of a shard into another zone, even if machines then hold unequally many.</summary>
    public const string ZoneSurvivalKey = "zone_survival";

    public static bool HasHostedMembers(this Topology topology) => topology.Machines.Count < topology.Nodes.Count;

    /// <summary>Whether shards are placed per machine, and not per three nodes.</summary>
    public static bool PlacesByMachine(this Topology topology) =>
        topology.IsSharded() && topology.SettingOf(ShardsKey) is not null;

    /// <summary>The id of the node that hosts a member. Any other id is returned as it is.</summary>
    public static NodeId MachineOf(this Topology topology, NodeId member) =>
        topology.HasHostedMembers() ? topology.Find(member)?.MachineId ?? member : member;

    public static NodeRecord MachineOf(this Topology topology, NodeRecord member) =>
        member.IsHosted ? topology.Find(member.MachineId) ?? member : member;

    /// <summary>A node and the members that it hosts, by ordinal.</summary>
    public static IEnumerable<NodeRecord> MembersOn(this Topology topology, NodeId machine) =>
        topology.Nodes.Where(node => node.MachineId == machine).OrderBy(node => node.Ordinal);

    /// <summary>How many slots have their primary on this machine.</summary>
    public static int SlotsOn(this Topology topology, NodeId machine) =>
        topology.MembersOn(machine).Sum(member => topology.SlotCountOf(member.Id));

    public static bool IsValid(string shards) => shards == Auto || NumberIn(shards) is >= 1 and <= MaxShards;

    /// <summary>The number of shards that was asked for; null if it follows the number of machines.</summary>
    public static int? FixedShards(this Topology topology) => NumberIn(topology.SettingOf(ShardsKey));

    /// <summary>Dead machines count until they are removed: a failure alone must not start a resharding.</summary>
    public static int StayingMachines(this Topology topology) =>
        topology.Machines.Count(machine => !topology.IsDraining(machine.Id));

    /// <summary>The most shards that the staying machines can hold with all their copies.</summary>
    public static int MostShards(this Topology topology) =>
        Math.Max(PlacementSettings.Copies, topology.StayingMachines()) * MaxPerMachine / PlacementSettings.Copies;

    /// <summary>How many key members each machine needs at least, its own included.</summary>
    public static int MembersPerMachine(this Topology topology) =>
        topology.PlacesByMachine() ? MembersFor(topology.SettingOf(ShardsKey)!, topology.StayingMachines()) : 1;

    /// <summary>Whether <see cref="ZoneSurvivalKey"/> is on, and the staying machines name a zone for each copy.</summary>
    public static bool MustSurviveZones(this Topology topology) =>
        topology.PlacesByMachine() && topology.SettingOf(ZoneSurvivalKey) == "yes"
        && topology.Machines.Where(machine => machine.Zone.Length > 0 && !topology.IsDraining(machine.Id))
            .DistinctBy(machine => machine.Zone).Count() >= PlacementSettings.Copies;

    /// <summary>How many a machine needs. One in a small zone needs more, if the cluster is to survive any zone's loss.</summary>
    public static Func<NodeId, int> MembersNeeded(this Topology topology)
    {
        const int copies = PlacementSettings.Copies;
        var usual = topology.MembersPerMachine();
        if (!topology.MustSurviveZones())
        {
            return _ => usual;
        }

        // A zone holds each shard once at most. The load is the least with which all zones hold all copies.
        var staying = topology.Machines.Where(machine => !topology.IsDraining(machine.Id)).ToList();
        var zones = staying.ToLookup(ZoneOf);
        var shards = Math.Min(topology.FixedShards() ?? staying.Count, topology.MostShards());
        var load = Enumerable.Range(1, MaxPerMachine).FirstOrDefault(
            each => zones.Sum(zone => Math.Min(shards, zone.Count() * each)) >= copies * shards, MaxPerMachine);
        return id => topology.Find(id) is { } machine && zones[ZoneOf(machine)].Count() is > 0 and var beside
            ? Math.Max(usual, Math.Min(load, ((shards - 1) / beside) + 1))
            : usual;

        static string ZoneOf(NodeRecord machine) => machine.Zone.Length > 0 ? machine.Zone : machine.Endpoints.Host;
    }

    /// <summary>How many each machine needs so that the others can hold the copies of those that are gone.</summary>
    /// <returns>0 if there is nothing to rebuild, or too few machines are left, as a cut-off node finds.</returns>
    public static int MembersToRebuild(this Topology topology, Func<NodeId, bool> isGone)
    {
        if (topology.SettingOf(ShardsKey) != Auto)
        {
            return 0;
        }

        var gone = topology.Machines.Count(machine => isGone(machine.Id) && !topology.IsDraining(machine.Id));
        var shards = gone == 0 ? 0 : topology.StayingMachines();
        var left = shards - gone;
        return left >= PlacementSettings.Copies && left > gone ? (((PlacementSettings.Copies * shards) - 1) / left) + 1 : 0;
    }

    /// <summary>What each machine needs for a value of <see cref="ShardsKey"/> and a number of machines.</summary>
    /// <remarks>Members are never removed, so fewer than three machines get at most what three would need.</remarks>
    public static int MembersFor(string shards, int machines)
    {
        const int copies = PlacementSettings.Copies;
        return NumberIn(shards) is { } count
            ? Math.Min(MaxPerMachine, (((copies * count) - 1) / Math.Max(copies, machines)) + 1)
            : Math.Clamp(machines, 1, copies);
    }

    /// <summary>The machines that stay, and host fewer members than they should.</summary>
    public static IEnumerable<NodeRecord> LackingMembers(this Topology topology)
    {
        var (wanted, members) = (topology.MembersNeeded(), topology.Nodes.ToLookup(node => node.MachineId));
        return topology.Machines.Where(
            node => members[node.Id].Count() < wanted(node.Id) && !topology.IsDraining(node.Id));
    }

    /// <summary>The default port of a hosted member. It stays below Linux's ephemeral ports for port 6379.</summary>
    public static int DefaultPort(int respPort, int ordinal) =>
        respPort + (ordinal <= 2 ? 10_000 * ordinal : 20_000 + (100 * (ordinal - 2)));

    public static bool IsEmptying(this Topology topology, NodeId node) =>
        topology.SettingOf(EmptyingPrefix, node) is not null;

    /// <summary>The value of <see cref="SuccessorKey"/> that asks for this successor.</summary>
    public static string SuccessorMark(ShardRecord shard, NodeId successor) =>
        string.Create(CultureInfo.InvariantCulture, $"{successor}{shard.Epoch}");

    /// <summary>The member to which placement wants the shard's primary to hand over; null if there is none.</summary>
    public static NodeId? SuccessorIn(this Topology topology, ShardRecord shard) =>
        topology.SettingOf(SuccessorKey) is { } mark && topology.PlacesByMachine()
            ? shard.ReplicaSet.Where(member => mark == SuccessorMark(shard, member)).Cast<NodeId?>().FirstOrDefault()
            : null;

    private static int? NumberIn(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
