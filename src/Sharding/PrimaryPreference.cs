using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>Which members should be primary. It never outranks the longest log in an election.</summary>
internal static class PrimaryPreference
{
    /// <summary>The cluster setting that names the preferred zone.</summary>
    public const string ZoneKey = "primary_zone";

    public const int DefaultPriority = 100;

    public static int PriorityOf(Topology topology, NodeId node) =>
        NodeSettings.NumberOf(topology, NodeSettings.ReplicaPriority, node) ?? DefaultPriority;

    /// <summary>Lower is preferred: by room on the disk, zone and priority. Priority 0 and draining nodes come last.</summary>
    public static long RankOf(Topology topology, NodeId node)
    {
        var priority = PriorityOf(topology, node);
        var isElsewhere = topology.SettingOf(ZoneKey) is { Length: > 0 } zone
            && topology.Find(node)?.Zone != NameRules.FittedZone(zone);
        return priority == 0 || topology.IsDraining(node)
            ? long.MaxValue
            : ((long)topology.FullnessOf(node) << 33) + (isElsewhere ? 1L << 32 : 0) + priority;
    }

    /// <summary>The members that are preferred to this one, best first. Placement decides for a draining one.</summary>
    public static NodeId[] Above(Topology topology, IEnumerable<NodeId> members, NodeId node) =>
        topology.IsDraining(node)
            ? []
            :
            [
                .. members.Where(each => RankOf(topology, each) < RankOf(topology, node))
                    .OrderBy(each => RankOf(topology, each)),
            ];
}
