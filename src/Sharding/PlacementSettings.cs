using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding;

/// <summary>The state of automatic placement. It is stored in cluster settings, which every release can read.</summary>
internal static class PlacementSettings
{
    public const string Key = "placement";
    public const string ShardedKey = "sharded";

    /// <summary>Set while clients see one plain Redis server: one shard holds all keys, in sixteen databases.</summary>
    public const string StandaloneKey = "standalone";

    /// <summary>Followed by a node id: the operator wants its data moved away. Manual clusters move no keys.</summary>
    public const string DrainPrefix = "drain:";

    /// <summary>
    /// Followed by a node id: the controller wants the node out of its in-sync replica set. The value is the node's
    /// shard id, then the id of the shard it moves to, if any. The mark is void once the node is in another shard.
    /// </summary>
    public const string StandbyPrefix = "standby:";

    public const string Manual = "manual";
    public const string Auto = "auto";

    /// <summary>Managed, and founded by three or more seeds: writes need two copies before the third joins.</summary>
    public const string Forming = "forming";

    /// <summary>Managed, but formerly manual: one copy is enough until every shard has a replica.</summary>
    public const string Converting = "converting";

    /// <summary>Nodes per shard: a primary and two replicas.</summary>
    public const int Copies = 3;

    public static RangeSetting ReplaceAfter { get; } = new(
        "key_replace_after", 1, 1_000_000, 15, "With automatic placement, seconds before a spare replaces a dead key replica.");

    public static RangeSetting KeyMinCopies { get; } = new(
        "key_min_copies", 1, 2, 2, "Copies that a write needs in a shard with replicas (1 = a primary may go on alone).");

    public static bool IsManaged(this Topology topology) => topology.SettingOf(Key) is Auto or Forming or Converting;

    /// <summary>A new cluster serves no data model until it is replicated. Assigning the slots opens it.</summary>
    public static bool IsUnopened(this Topology topology) =>
        topology.AssignedSlots == 0 && topology.SettingOf(Key) == Forming;

    public static bool IsSharded(this Topology topology) =>
        topology.IsManaged() && topology.SettingOf(ShardedKey) == "true";

    public static bool IsStandalone(this Topology topology) => topology.SettingOf(StandaloneKey) is not null;

    public static bool IsDraining(this Topology topology, NodeId node) =>
        topology.SettingOf(DrainPrefix, topology.MachineOf(node)) is not null;

    /// <summary>True once no data model depends on a draining node.</summary>
    public static bool IsDrained(this Topology topology, NodeId node)
    {
        if (!topology.IsDraining(node) || topology.ShardOf(node) is null || topology.RangesNeeding(node) > 0)
        {
            return false;
        }

        // When only one node stays, a draining node remains the second copy until it is removed.
        var isLastSpare = topology.StayingMachines() < 2;
        return topology.MembersOn(node).All(member => topology.ShardOf(member.Id) is { } shard
            && (!topology.HoldsKeys(shard)
                || (topology.IsStandby(member.Id) && !shard.IsElecting && !topology.IsDraining(shard.Primary)
                    && (isLastSpare || !shard.ReplicaSet.Contains(member.Id)))));
    }

    /// <summary>How many of a draining node's claim and point ranges still lack copies on the nodes that stay.</summary>
    public static int RangesNeeding(this Topology topology, NodeId node) => Enum.GetValues<RangeKind>().Sum(kind =>
    {
        var staying = topology.Nodes.Count(other => other.Keeps(kind) && !topology.IsDraining(other.Id));
        var wanted = Math.Clamp(staying, 1, RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas);
        return topology.MapOf(kind).Ranges.Count(range => range.IsOwnedBy(node)
            && range.Owners.Count(owner => owner.IsServing && !topology.IsDraining(owner.Node)) < wanted);
    });

    public static bool IsStandby(this Topology topology, NodeId node) =>
        topology.IsManaged() && topology.SettingOf(StandbyPrefix, node) is { } mark
        && topology.Find(node) is { } member && mark.StartsWith(member.ShardId.ToString(), StringComparison.Ordinal);

    /// <summary>True if the shard owns slots or is receiving some.</summary>
    public static bool HoldsKeys(this Topology topology, ShardRecord shard) =>
        topology.SlotCountOf(shard.Primary) > 0
        || topology.Migrations.Any(move => move.State == MigrationState.Running && move.Target == shard.Id)
        || topology.Marks.Any(mark => mark.Holder == shard.Primary);

    /// <summary>
    /// The fewest nodes that must hold any write, even before the copies exist. Only a cluster for which this is two
    /// orders its schema and repairs itself. Others need two nodes for the data that has got its second copy.
    /// </summary>
    public static int MinCopies(this Topology topology) => topology.SettingOf(Key) switch
    {
        Forming => 2,
        Auto when topology.Machines.Count >= Copies => 2,
        _ => 1,
    };

    /// <summary>Whether the operator lets a primary acknowledge keys that no replica has.</summary>
    public static bool AcceptsOneCopy(this Topology topology) =>
        topology.WantedMode == ReplicationMode.Asynchronous || KeyMinCopies.In(topology) == 1;

    /// <summary>The minimum for keys of one shard. A first replica is needed from when it has caught up.</summary>
    public static int MinCopies(this Topology topology, ShardRecord shard)
    {
        var hasBeenCopied = topology.KeepsSecondCopies() && (shard.ReplicaSet.Count > 1 || shard.IsShrunk);
        var needsTwo = hasBeenCopied || topology.MinCopies() > 1;
        return needsTwo && !topology.AcceptsOneCopy() && topology.HoldsKeys(shard) ? 2 : 1;
    }

    /// <summary>The minimum for claims or points. One replica, or asynchronous replication, opts out.</summary>
    /// <remarks>A removed node cannot reach two, so it acknowledges no request that began before its removal.</remarks>
    public static int MinCopies(this Topology topology, RangeKind kind)
    {
        var acceptsOne = RangeSettings.Of(topology, kind).Replicas == 1
            || (kind == RangeKind.TimeSeries && PointSettings.ModeOf(topology) == ReplicationMode.Asynchronous);
        var needsTwo = topology.MinCopies() > 1 || (topology.IsManaged() && topology.HasBeenCopied(kind));
        return topology.IsRemoved() || (needsTwo && !acceptsOne) ? 2 : 1;
    }

    /// <summary>Whether every acknowledged write has had a second copy, so that a store may be replaced.</summary>
    public static bool HadSecondCopies(this Topology topology, RangeKind kind) =>
        topology.MinCopies() > 1 && topology.MinCopies(kind) > 1;

    /// <summary>Whether the feature level makes data that has two copies go on needing two.</summary>
    public static bool KeepsSecondCopies(this Topology topology) => FeatureLevel.Of(topology) >= FeatureLevel.SafeDefaults;

    private static bool HasBeenCopied(this Topology topology, RangeKind kind) => topology.KeepsSecondCopies()
        && topology.MapOf(kind) is { Count: > 0 } map && map.Ranges.All(range => range.Serving > 1);
}
